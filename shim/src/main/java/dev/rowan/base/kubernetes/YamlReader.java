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
 * Reads a YAML mapping as a JSON tree, within a {@link Budget}. Uses the parser's events, because
 * the library's own trees have no limits on depth or size. Not thread-safe.
 */
final class YamlReader {
  /** The parser copies a long word again for each buffer that it spans. */
  private static final int BUFFER_CHARS_MAX = 512 << 10;

  private static final Pattern NUMBER =
      Pattern.compile("-?(?:0|[1-9][0-9]{0,400})(?:\\.[0-9]{1,400})?(?:[eE][-+]?[0-9]{1,4})?");

  private final Iterator<Event> events;
  private final Budget budget = new Budget();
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
   * Reads one document.
   *
   * @param root receives the fields, and is returned; after a failure, it has the fields that were
   *     read so far
   * @throws IOException if the value isn't one YAML mapping
   * @throws LimitException beyond a limit
   */
  static JsonObject read(ByteString yaml, JsonObject root) throws IOException {
    Budget.requireDecodable(yaml.size());
    String text = yaml.toStringUtf8();
    // Go's YAML 1.1 ends lines at these characters, and indents what follows. This parser would
    // keep the blanks.
    require(text.chars().noneMatch(c -> c == 0x85 || c == 0x2028 || c == 0x2029));
    new YamlReader(text).document(root);
    return root;
  }

  private void document(JsonObject root) throws IOException {
    require(next().getEventId() == Event.ID.StreamStart);
    // The parser would copy the prefix of a %TAG into each node that uses it.
    require(next() instanceof DocumentStartEvent start && start.getTags().isEmpty());
    require(next() instanceof MappingStartEvent);
    var _ = mapping(root);
    require(next().getEventId() == Event.ID.DocumentEnd);
    require(next().getEventId() == Event.ID.StreamEnd);
  }

  private Event next() throws IOException {
    try {
      return events.next();
    } catch (RuntimeException e) { // not only YamlEngineException: a wrong escape throws others
      throw new IOException("the value is not YAML", e);
    }
  }

  private static void require(boolean expected) throws IOException {
    if (!expected) {
      throw new IOException("the value is not one mapping that JSON can hold");
    }
  }

  private JsonElement node(Event event) throws IOException {
    if (event instanceof AliasEvent alias) {
      JsonElement original = anchored.get(alias.getAlias().getValue());
      if (original == null) {
        throw new IOException("an alias has no complete anchor");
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
        throw new IOException("a key is not a text");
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
   * kube-apiserver writes null, booleans and numbers as JSON does, and quotes texts that look like
   * them.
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

  /** Go reads 12e5678 as a string, because no number is that large. */
  private static boolean isNumber(String text) {
    return NUMBER.matcher(text).matches()
        && (GoText.isShortInteger(text) || Double.isFinite(Double.parseDouble(text)));
  }

  /** An alias counts like the nodes that it stands for. */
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
