package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.rowan.base.kubernetes.MessageType.Cardinality;
import dev.rowan.base.kubernetes.MessageType.Field;
import java.io.IOException;
import java.time.DateTimeException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a protobuf message into the JSON that Kubernetes' Go types would produce. Not
 * thread-safe.
 */
final class ProtobufReader {
  /**
   * The maximum nesting depth of messages. Each level uses a kilobyte of stack. Only the schemas of
   * custom resources can be nested arbitrarily deep.
   */
  private static final int DEPTH_MAX = 200;

  private static final JsonPrimitive EMPTY = new JsonPrimitive("");
  private static final JsonPrimitive ZERO = new JsonPrimitive(0);
  private static final JsonPrimitive FALSE = new JsonPrimitive(false);

  private final CodedInputStream input;
  private final DecodeBudget budget;

  private ProtobufReader(CodedInputStream input, DecodeBudget budget) {
    this.input = input;
    this.budget = budget;
  }

  /**
   * Decodes a message of the given type into a JSON object.
   *
   * @throws IOException if the bytes aren't a valid message of that type
   * @throws LimitException if a limit is exceeded. Even two bytes can expand to a message with many
   *     fields.
   */
  static JsonObject read(ByteString message, MessageType type) throws IOException {
    try {
      return new ProtobufReader(message.newCodedInput(), new DecodeBudget()).object(type);
    } catch (DateTimeException | ArithmeticException e) {
      throw new IOException("a timestamp is out of range", e);
    }
  }

  private JsonObject object(MessageType type) throws IOException {
    Map<Integer, JsonElement> values = values(type);
    JsonObject object = budget.object();
    for (Field field : type.fields()) {
      print(field, values.get(field.number()), object);
    }
    budget.fields(object.size());
    return object;
  }

  /** Reads the fields that are present in the message, and returns their values by field number. */
  private Map<Integer, JsonElement> values(MessageType type) throws IOException {
    Map<Integer, JsonElement> values = new HashMap<>();
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      int number = WireFormat.getTagFieldNumber(tag);
      Field field = type.field(number);
      if (field == null) {
        input.skipField(tag);
      } else if (field.count() == Cardinality.ONE) {
        values.put(number, value(field));
      } else if (field.count() == Cardinality.LIST) {
        ((JsonArray) values.computeIfAbsent(number, _ -> budget.array())).add(value(field));
      } else {
        addEntry(field, (JsonObject) values.computeIfAbsent(number, _ -> budget.object()));
      }
    }
    return values;
  }

  private void addEntry(Field field, JsonObject map) throws IOException {
    int outer = enter();
    String key = "";
    JsonElement value = null;
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      switch (WireFormat.getTagFieldNumber(tag)) {
        case 1 -> key = input.readString();
        case 2 -> value = value(field);
        default -> input.skipField(tag);
      }
    }
    leave(outer);
    map.add(budget.field(key), value == null ? emptyValue(field) : value);
  }

  private JsonElement value(Field field) throws IOException {
    return switch (field.kind()) {
      case STRING -> budget.text(input.readString());
      case INTEGER -> budget.number(input.readInt64());
      case BOOLEAN -> budget.bool(input.readBool());
      case FLOAT -> finite(input.readDouble());
      case BYTES -> base64(input.readBytes());
      case STRINGS,
          TIME,
          MICRO_TIME,
          DURATION,
          QUANTITY,
          INT_OR_STRING,
          RAW,
          SCHEMA_OR_BOOLEAN,
          SCHEMA_OR_LIST,
          MESSAGE -> {
        int outer = enter();
        JsonElement value = message(field);
        leave(outer);
        yield value;
      }
    };
  }

  private JsonElement finite(double number) throws IOException {
    if (!Double.isFinite(number)) {
      throw new IOException("the number can't be represented in JSON");
    }
    return budget.number(number);
  }

  private int enter() throws IOException {
    budget.enter(DEPTH_MAX);
    budget.nullElement();
    return input.pushLimit(input.readRawVarint32());
  }

  private void leave(int outer) throws IOException {
    input.checkLastTagWas(0);
    input.popLimit(outer);
    budget.leave(DEPTH_MAX);
  }

  private JsonElement message(Field field) throws IOException {
    return switch (field.kind()) {
      case STRINGS -> strings();
      case TIME -> counted(GoText.time(numbers()));
      case MICRO_TIME -> counted(GoText.microTime(numbers()));
      case DURATION -> budget.text(GoText.duration(numbers()));
      case QUANTITY -> quantity();
      case INT_OR_STRING -> intOrString();
      case RAW -> raw();
      case SCHEMA_OR_BOOLEAN -> {
        Map<Integer, JsonElement> either = values(field.messageType());
        JsonElement schema = either.get(2);
        yield schema != null ? schema : either.getOrDefault(1, FALSE);
      }
      case SCHEMA_OR_LIST -> {
        Map<Integer, JsonElement> either = values(field.messageType());
        JsonElement list = either.get(2);
        yield list != null ? list : either.getOrDefault(1, JsonNull.INSTANCE);
      }
      case STRING, INTEGER, BOOLEAN, FLOAT, BYTES, MESSAGE -> object(field.messageType());
    };
  }

  private JsonElement counted(JsonElement time) {
    return time.isJsonNull() ? time : budget.text(time.getAsString());
  }

  private JsonElement strings() throws IOException {
    JsonArray strings = budget.array();
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      strings.add(budget.text(input.readString()));
    }
    return strings.isEmpty() ? JsonNull.INSTANCE : strings;
  }

  /**
   * Reads fields 1 and 2 of a message that consists of integers. Returns null if the message is
   * empty.
   */
  private long @Nullable [] numbers() throws IOException {
    long[] numbers = null;
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      int number = WireFormat.getTagFieldNumber(tag);
      numbers = numbers == null ? new long[3] : numbers;
      if (number <= 2) {
        numbers[number] = input.readInt64();
      } else {
        input.skipField(tag);
      }
    }
    return numbers;
  }

  private JsonElement quantity() throws IOException {
    String quantity = "0";
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      quantity = input.readString();
    }
    return budget.text(quantity);
  }

  private JsonElement intOrString() throws IOException {
    long type = 0;
    long number = 0;
    String text = "";
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      switch (WireFormat.getTagFieldNumber(tag)) {
        case 1 -> type = input.readInt64();
        case 2 -> number = input.readInt64();
        case 3 -> text = input.readString();
        default -> input.skipField(tag);
      }
    }
    return type == 0 ? budget.number(number) : budget.text(text);
  }

  private JsonElement raw() throws IOException {
    ByteString raw = ByteString.EMPTY;
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      raw = input.readBytes();
    }
    if (raw.isEmpty()) {
      return JsonNull.INSTANCE;
    }
    try {
      return Json.parse(raw, budget);
    } catch (IOException e) {
      return base64(raw);
    }
  }

  private JsonElement base64(ByteString bytes) {
    return budget.text(Base64.getEncoder().encodeToString(bytes.toByteArray()));
  }

  private void print(Field field, @Nullable JsonElement value, JsonObject object)
      throws IOException {
    if (value == null && (field.pointer() || field.count() != Cardinality.ONE)) {
      if (!field.omitEmpty() && !field.isInlined()) {
        object.add(field.name(), JsonNull.INSTANCE);
      }
      return;
    }
    JsonElement printed = value == null ? zero(field) : value;
    if (field.isInlined()) {
      printed.getAsJsonObject().asMap().forEach(object::add);
    } else if (!(field.omitEmpty() && !field.pointer() && isEmpty(field, printed))
        && !(field.omitZero() && printed.isJsonNull())) {
      object.add(field.name(), printed);
    }
  }

  /** Returns whether Go's omitempty would omit the value. Go always prints structs. */
  private static boolean isEmpty(Field field, JsonElement value) {
    if (field.count() != Cardinality.ONE) {
      return false;
    }
    return switch (field.kind()) {
      case STRING -> value.getAsString().isEmpty();
      case INTEGER, FLOAT -> value.getAsDouble() == 0;
      case BOOLEAN -> !value.getAsBoolean();
      case BYTES -> value.isJsonNull() || value.getAsString().isEmpty();
      case STRINGS -> value.isJsonNull();
      case TIME,
          MICRO_TIME,
          DURATION,
          QUANTITY,
          INT_OR_STRING,
          RAW,
          SCHEMA_OR_BOOLEAN,
          SCHEMA_OR_LIST,
          MESSAGE ->
          false;
    };
  }

  /** Returns the default value of a field that is absent from the message. */
  private JsonElement zero(Field field) throws IOException {
    return field.kind() == MessageType.Kind.BYTES ? JsonNull.INSTANCE : emptyValue(field);
  }

  private JsonElement emptyValue(Field field) throws IOException {
    return switch (field.kind()) {
      case STRING, BYTES -> EMPTY;
      case INTEGER, FLOAT -> ZERO;
      case BOOLEAN -> FALSE;
      case STRINGS,
          TIME,
          MICRO_TIME,
          DURATION,
          QUANTITY,
          INT_OR_STRING,
          RAW,
          SCHEMA_OR_BOOLEAN,
          SCHEMA_OR_LIST,
          MESSAGE ->
          new ProtobufReader(CodedInputStream.newInstance(new byte[0]), budget).message(field);
    };
  }
}
