package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Parses JSON into trees. Parsing throws a {@link LimitException} when a limit is exceeded. */
public final class Json {
  /**
   * The maximum nesting depth of the fields that are skipped while searching for an object's name.
   * Kubernetes doesn't accept deeper nesting either.
   */
  private static final int SKIPPED_DEPTH_MAX = 10_000;

  private static final Set<String> TYPE = Set.of("apiVersion", "kind");
  private static final Set<String> IDENTITY =
      Set.of("name", "namespace", "uid", "ownerReferences", "deletionTimestamp", "finalizers");

  private Json() {}

  /**
   * Parses a JSON value.
   *
   * @throws IOException if the input is not valid JSON
   */
  public static JsonElement parse(ByteString json, DecodeBudget budget) throws IOException {
    try (JsonReader reader = reader(json)) {
      JsonElement value = value(reader, budget);
      requireEnd(reader);
      return value;
    }
  }

  private static JsonReader reader(ByteString json) {
    JsonReader reader =
        new JsonReader(new InputStreamReader(json.newInput(), StandardCharsets.UTF_8));
    // STRICT would reject an unpaired surrogate escape, which Go's decoder accepts.
    reader.setStrictness(Strictness.LEGACY_STRICT);
    reader.setNestingLimit(SKIPPED_DEPTH_MAX);
    return reader;
  }

  private static void requireEnd(JsonReader reader) throws IOException {
    if (reader.peek() != JsonToken.END_DOCUMENT) {
      throw new IOException("unexpected data after the value");
    }
  }

  private static JsonElement value(JsonReader reader, DecodeBudget budget) throws IOException {
    return switch (reader.peek()) {
      case BEGIN_OBJECT -> readObject(reader, budget);
      case BEGIN_ARRAY -> readArray(reader, budget);
      case STRING -> budget.text(reader.nextString());
      case NUMBER -> budget.number(reader.nextString());
      case BOOLEAN -> budget.bool(reader.nextBoolean());
      case NULL -> {
        reader.nextNull();
        budget.nullElement();
        yield JsonNull.INSTANCE;
      }
      case NAME, END_OBJECT, END_ARRAY, END_DOCUMENT -> throw new IOException("a value is missing");
    };
  }

  private static JsonObject readObject(JsonReader reader, DecodeBudget budget) throws IOException {
    JsonObject object = budget.object();
    budget.enter();
    try {
      reader.beginObject();
      while (reader.hasNext()) {
        object.add(budget.field(reader.nextName()), value(reader, budget));
      }
      reader.endObject();
      return object;
    } finally {
      budget.leave();
    }
  }

  private static JsonArray readArray(JsonReader reader, DecodeBudget budget) throws IOException {
    JsonArray array = budget.array();
    budget.enter();
    try {
      reader.beginArray();
      while (reader.hasNext()) {
        array.add(value(reader, budget));
      }
      reader.endArray();
      return array;
    } finally {
      budget.leave();
    }
  }

  /**
   * Reads the fields that identify an object, without building a tree of its other fields.
   *
   * @param json the input, which starts with an opening brace
   * @param head receives the fields; after a failure, it contains the fields that were read up to
   *     that point
   * @throws IOException if the input is not valid JSON
   */
  static void readHead(ByteString json, JsonObject head) throws IOException {
    try (JsonReader reader = reader(json)) {
      readFields(reader, TYPE, head, new DecodeBudget());
      requireEnd(reader);
    } catch (MalformedJsonException e) {
      if (String.valueOf(e.getMessage()).startsWith("Nesting limit")) {
        throw DecodeBudget.tooDeep(DecodeBudget.DEPTH_MAX);
      }
      throw e;
    }
  }

  private static void readFields(
      JsonReader reader, Set<String> names, JsonObject to, DecodeBudget budget) throws IOException {
    reader.beginObject();
    while (reader.hasNext()) {
      String name = reader.nextName();
      if (names.contains(name)) {
        to.add(name, value(reader, budget));
      } else if (names.equals(TYPE)
          && name.equals("metadata")
          && reader.peek() == JsonToken.BEGIN_OBJECT) {
        JsonObject metadata = new JsonObject();
        to.add(name, metadata);
        readFields(reader, IDENTITY, metadata, budget);
      } else {
        reader.skipValue();
      }
    }
    reader.endObject();
  }

  /** Returns the object at the given path of field names, or an empty object if there is none. */
  public static JsonObject object(JsonObject from, String... path) {
    JsonObject object = from;
    for (String name : path) {
      object = object.get(name) instanceof JsonObject inner ? inner : new JsonObject();
    }
    return object;
  }

  /** Returns the objects in the named array, or an empty list if there is no such array. */
  public static List<JsonObject> objects(JsonObject from, String name) {
    List<JsonObject> objects = new ArrayList<>();
    if (from.get(name) instanceof JsonArray array) {
      for (JsonElement element : array) {
        if (element instanceof JsonObject object) {
          objects.add(object);
        }
      }
    }
    return objects;
  }

  /** Returns the named field as a string, or "" if it is missing or not a scalar. */
  public static String text(JsonObject from, String name) {
    JsonElement value = from.get(name);
    return value != null && value.isJsonPrimitive() ? value.getAsString() : "";
  }
}
