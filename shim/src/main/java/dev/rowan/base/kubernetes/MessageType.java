package dev.rowan.base.kubernetes;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Describes a protobuf message: its fields, and how Go prints them. */
record MessageType(List<Field> fields) {
  MessageType {
    fields = List.copyOf(fields);
  }

  /** The cardinality of a field. */
  enum Cardinality {
    ONE,
    LIST,
    MAP
  }

  /** The type of a single value. */
  enum Kind {
    STRING,
    INTEGER,
    BOOLEAN,
    FLOAT,
    BYTES,
    /** A message that wraps a list of strings. */
    STRINGS,
    TIME,
    MICRO_TIME,
    DURATION,
    QUANTITY,
    INT_OR_STRING,
    /** Raw JSON, stored as bytes. */
    RAW,
    /** Either a schema, or a boolean that specifies whether any value is allowed. */
    SCHEMA_OR_BOOLEAN,
    /** Either a schema or a list. */
    SCHEMA_OR_LIST,
    MESSAGE;

    static Kind of(char letter) {
      return switch (letter) {
        case 's' -> STRING;
        case 'i' -> INTEGER;
        case 'b' -> BOOLEAN;
        case 'f' -> FLOAT;
        case 'y' -> BYTES;
        case 'L' -> STRINGS;
        case 'T' -> TIME;
        case 'U' -> MICRO_TIME;
        case 'D' -> DURATION;
        case 'Q' -> QUANTITY;
        case 'I' -> INT_OR_STRING;
        case 'R' -> RAW;
        case 'B' -> SCHEMA_OR_BOOLEAN;
        case 'A' -> SCHEMA_OR_LIST;
        default -> MESSAGE;
      };
    }
  }

  /**
   * A field of a message.
   *
   * @param name the field's name in JSON; empty if the fields of the nested message are printed
   *     inline
   * @param omitEmpty Go's omitempty: a zero, an empty string or list, or a nil pointer isn't
   *     printed
   * @param omitZero Go's omitzero: an unset timestamp isn't printed either
   * @param pointer whether an unset field is printed as null instead of as a zero value
   * @param message the number of the field's message type, if it has one
   */
  record Field(
      int number,
      String name,
      boolean omitEmpty,
      boolean omitZero,
      boolean pointer,
      Cardinality count,
      Kind kind,
      int message) {

    /** Parses a field description of the form NUMBER:NAME:TYPE. */
    static Field parse(String text) {
      String[] parts = text.split(":", -1);
      String type = parts[2];
      boolean omitEmpty = false;
      boolean omitZero = false;
      boolean pointer = false;
      Cardinality count = Cardinality.ONE;
      int at = 0;
      while ("?!*[{".indexOf(type.charAt(at)) >= 0) {
        switch (type.charAt(at)) {
          case '?' -> omitEmpty = true;
          case '!' -> omitZero = true;
          case '*' -> pointer = true;
          case '[' -> count = Cardinality.LIST;
          default -> count = Cardinality.MAP;
        }
        at++;
      }
      Kind kind = Kind.of(type.charAt(at));
      String message = type.substring(kind == Kind.MESSAGE ? at : at + 1);
      return new Field(
          Integer.parseInt(parts[0]),
          parts[1],
          omitEmpty,
          omitZero,
          pointer,
          count,
          kind,
          message.isEmpty() ? -1 : Integer.parseInt(message));
    }

    boolean isInlined() {
      return name.isEmpty();
    }

    MessageType messageType() {
      return MessageTypes.message(message);
    }
  }

  static MessageType parse(String line) {
    List<Field> fields = new ArrayList<>();
    for (String field : line.isEmpty() ? new String[0] : line.split(" ", -1)) {
      fields.add(Field.parse(field));
    }
    return new MessageType(fields);
  }

  @Nullable Field field(int number) {
    for (Field field : fields) {
      if (field.number == number) {
        return field;
      }
    }
    return null;
  }
}
