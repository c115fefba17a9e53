package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.DocumentStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.MappingStartEvent;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.events.SequenceStartEvent;

/**
 * Parses a YAML mapping into a JSON tree, within the limits of a {@link DecodeBudget}. The tree is
 * built from the parser's events, because the library's own trees have no limits on depth or size.
 * Not thread-safe.
 */
public final class YamlReader {
  /**
   * The maximum size of the parser's buffer. It is large because the parser copies an unfinished
   * token each time it refills the buffer.
   */
  private static final int BUFFER_CHARS_MAX = 512 << 10;

  private static final Pattern NUMBER =
      Pattern.compile("-?(?:0|[1-9][0-9]{0,400})(?:\\.[0-9]{1,400})?(?:[eE][-+]?[0-9]{1,4})?");

  private final Iterator<Event> events;
  private final DecodeBudget budget = new DecodeBudget();
  private final Map<String, JsonElement> anchored = new HashMap<>();

  private YamlReader(String text) {
    LoadSettings settings =
        LoadSettings.builder()
            .setCodePointLimit(Integer.MAX_VALUE)
            .setBufferSize(Math.min(text.length() + 2, BUFFER_CHARS_MAX))
            .build();
    events = new Parse(settings).parseString(text).iterator();
  }

  /**
   * Parses a single document.
   *
   * @param root receives the fields, and is returned; after a failure, it contains the fields that
   *     were read up to that point
   * @throws IOException if the value isn't a single YAML mapping
   * @throws LimitException if a limit is exceeded
   */
  public static JsonObject read(ByteString yaml, JsonObject root) throws IOException {
    DecodeBudget.requireDecodable(yaml.size());
    String text = yaml.toStringUtf8();
    // These characters are rejected because Go's YAML 1.1 library treats them as line breaks and
    // indents the following text. This parser would read that indentation as part of the string.
    require(text.chars().noneMatch(c -> c == 0x85 || c == 0x2028 || c == 0x2029));
    new YamlReader(text).document(root);
    return root;
  }

  private void document(JsonObject root) throws IOException {
    require(next().getEventId() == Event.ID.StreamStart);
    // %TAG directives are rejected, because the parser would copy the tag's prefix into each node
    // that uses it.
    require(next() instanceof DocumentStartEvent start && start.getTags().isEmpty());
    require(next() instanceof MappingStartEvent);
    var _ = mapping(root);
    require(next().getEventId() == Event.ID.DocumentEnd);
    require(next().getEventId() == Event.ID.StreamEnd);
  }

  private Event next() throws IOException {
    try {
      return events.next();
    } catch (RuntimeException e) {
      // Catching YamlEngineException isn't enough, because an invalid escape sequence causes other
      // exceptions.
      throw new IOException("the value is not YAML", e);
    }
  }

  private static void require(boolean expected) throws IOException {
    if (!expected) {
      throw new IOException("the value is not a single mapping that JSON can represent");
    }
  }

  private JsonElement node(Event event) throws IOException {
    if (event instanceof AliasEvent alias) {
      JsonElement original = anchored.get(alias.getAlias().getValue());
      if (original == null) {
        throw new IOException("an alias refers to an undefined or incomplete anchor");
      }
      return copy(original);
    }
    JsonElement node =
        switch (event) {
          case MappingStartEvent _ -> mapping(budget.object());
          case SequenceStartEvent _ -> sequence();
          case ScalarEvent scalar -> scalar(scalar);
          default -> throw new IOException("a value is missing");
        };
    ((NodeEvent) event).getAnchor().ifPresent(a -> anchored.put(budget.field(a.getValue()), node));
    return node;
  }

  private JsonObject mapping(JsonObject object) throws IOException {
    budget.enter();
    for (Event key = next(); key.getEventId() != Event.ID.MappingEnd; key = next()) {
      if (!(key instanceof ScalarEvent name)) {
        throw new IOException("a key is not a string");
      }
      object.add(budget.field(name.getValue()), node(next()));
    }
    budget.leave();
    return object;
  }

  private JsonArray sequence() throws IOException {
    JsonArray array = budget.array();
    budget.enter();
    for (Event item = next(); item.getEventId() != Event.ID.SequenceEnd; item = next()) {
      array.add(node(item));
    }
    budget.leave();
    return array;
  }

  /**
   * Converts a YAML scalar to a JSON value. kube-apiserver writes null, booleans and numbers as in
   * JSON, and quotes any string that looks like one of them.
   */
  private JsonElement scalar(ScalarEvent scalar) {
    String text = scalar.getValue();
    if (!scalar.isPlain() || scalar.getTag().filter(tag -> tag.endsWith(":str")).isPresent()) {
      return budget.text(text);
    }
    return switch (text) {
      case "", "~", "null" -> copy(JsonNull.INSTANCE);
      case "true", "false" -> budget.bool(text.equals("true"));
      default -> isNumber(text) ? budget.number(text) : budget.text(text);
    };
  }

  /**
   * Returns whether Go would parse the scalar as a number. Go parses 12e5678 as a string, because
   * it is too large for any numeric type.
   */
  private static boolean isNumber(String text) {
    return NUMBER.matcher(text).matches()
        && (GoText.isShortInteger(text) || Double.isFinite(Double.parseDouble(text)));
  }

  /**
   * Copies the node that a YAML alias refers to. All copied nodes count towards the decoding
   * limits.
   */
  private JsonElement copy(JsonElement original) {
    if (original.isJsonNull() || original.isJsonPrimitive()) {
      var _ = budget.text(original.isJsonNull() ? "" : original.getAsString());
      return original;
    }
    budget.enter();
    JsonElement copied = original;
    if (original instanceof JsonObject object) {
      JsonObject fields = budget.object();
      for (Map.Entry<String, JsonElement> field : object.entrySet()) {
        fields.add(budget.field(field.getKey()), copy(field.getValue()));
      }
      copied = fields;
    } else if (original instanceof JsonArray array) {
      JsonArray items = budget.array();
      for (JsonElement item : array) {
        items.add(copy(item));
      }
      copied = items;
    }
    budget.leave();
    return copied;
  }
}
