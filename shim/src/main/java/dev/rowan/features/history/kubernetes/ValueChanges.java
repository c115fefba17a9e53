package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.rowan.base.kubernetes.LimitException;
import dev.rowan.proto.rowanpb.Difference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the differences between two values. Visits each field twice, and formats only the
 * differences that are shown. Not thread-safe.
 *
 * <pre>
 * spec.replicas: 3 → 5
 * spec.template.spec.containers[web].image: web:1 → web:2
 * subjects[default#2].namespace: shop → other
 * metadata.labels.tier: removed, was front
 * </pre>
 */
public final class ValueChanges {
  /** The maximum number of characters shown for a value. */
  private static final int TEXT_MAX = 60;

  /** The maximum number of characters shown for a field's path. */
  private static final int PATH_MAX = 500;

  private static final int SHOWN_MAX = 20;

  /** The path segments of the field being visited, such as ".spec" and "[web]". */
  private final List<String> path = new ArrayList<>();

  private final List<Difference> changes = new ArrayList<>();
  private int count;

  private List<String> firstPath = List.of();

  /**
   * Whether adding or removing a named list item is reported as a single difference, rather than
   * field by field.
   */
  private final boolean brief;

  private ValueChanges(boolean brief) {
    this.brief = brief;
  }

  /**
   * Returns a description of each difference between the two values. The descriptions are not
   * escaped.
   */
  public static List<String> between(String before, String after) {
    if (before.equals(after)) {
      return List.of();
    }
    ValueChanges found;
    try {
      found = new ValueChanges(false);
      found.compare(fields(before), fields(after));
    } catch (LimitException e) {
      return List.of("compared as text, because " + e.getMessage(), firstDifference(before, after));
    }
    List<String> texts = new ArrayList<>();
    for (Difference each : found.changes) {
      texts.add((each.getPath().isEmpty() ? "" : each.getPath() + ": ") + each.getText());
    }
    if (found.count > SHOWN_MAX) {
      texts.add("and " + (found.count - SHOWN_MAX) + " more");
    }
    if (!RawValues.comments(before).equals(RawValues.comments(after))) {
      texts.add("fields that Rowan can't decode differ; rowan show prints their bytes");
    }
    return texts;
  }

  static ValueChanges brief(JsonElement before, JsonElement after) {
    ValueChanges found = new ValueChanges(true);
    found.compare(before, after);
    return found;
  }

  /** Returns the first differences found, up to the display limit. */
  List<Difference> first() {
    return changes;
  }

  /** Returns the path segments of the first difference, such as ".spec" and "[web]". */
  List<String> firstPath() {
    return firstPath;
  }

  /** Returns the total number of differences. */
  int count() {
    return count;
  }

  /** Parses a value into its fields. A value that isn't a mapping is treated as a single field. */
  static JsonElement fields(String text) {
    JsonObject tree = MappingParser.parse(text);
    return tree == null ? new JsonPrimitive(text) : tree;
  }

  private static String firstDifference(String before, String after) {
    int at = 0;
    while (at < Math.min(before.length(), after.length())
        && before.charAt(at) == after.charAt(at)) {
      at++;
    }
    return "after %s characters: %s → %s"
        .formatted(at, shown(before.substring(at)), shown(after.substring(at)));
  }

  /**
   * Receives each value of one tree, along with the other tree's value at the same path, if there
   * is one.
   */
  private interface Visitor {
    /**
     * Receives one pair of values.
     *
     * @param value the value in the visited tree, or null if a whole list item is missing from the
     *     other tree
     */
    void visit(@Nullable String value, @Nullable String other);
  }

  private void compare(JsonElement old, JsonElement now) {
    visit(
        now,
        old,
        (value, was) -> {
          if (value == null) {
            add(() -> "added");
          } else if (!value.equals(was)) {
            add(() -> (was == null ? "added, " : shown(was) + " → ") + shown(value));
          }
        });
    visit(
        old,
        now,
        (value, is) -> {
          if (is == null) {
            add(() -> value == null ? "removed" : "removed, was " + shown(value));
          }
        });
  }

  /** Visits each value of a tree, together with the other tree's value at the same path. */
  private void visit(JsonElement node, @Nullable JsonElement other, Visitor visitor) {
    if (isValue(node)) {
      visitor.visit(text(node), other != null && isValue(other) ? text(other) : null);
      return;
    }
    if (node instanceof JsonArray items && isUnnamed(items) && isUnnamed(other)) {
      visitByIndex(items, other instanceof JsonArray array ? array : new JsonArray(), visitor);
      return;
    }
    Map<String, JsonElement> others = other == null ? Map.of() : children(other);
    for (Map.Entry<String, JsonElement> child : children(node).entrySet()) {
      path.add(child.getKey());
      JsonElement counterpart = others.get(child.getKey());
      if (brief && counterpart == null && node.isJsonArray() && name(child.getValue()) != null) {
        visitor.visit(null, null);
      } else {
        visit(child.getValue(), counterpart, visitor);
      }
      path.removeLast();
    }
  }

  /**
   * Visits list items by index. It builds no map of the items, because for a list of a million
   * numbers the map would not fit in memory.
   */
  private void visitByIndex(JsonArray items, JsonArray others, Visitor visitor) {
    for (int index = 0; index < items.size(); index++) {
      path.add("[" + index + "]");
      visit(items.get(index), index < others.size() ? others.get(index) : null, visitor);
      path.removeLast();
    }
  }

  private static boolean isUnnamed(@Nullable JsonElement node) {
    return !(node instanceof JsonArray items)
        || items.asList().stream().allMatch(item -> name(item) == null);
  }

  private void add(Supplier<String> change) {
    if (count == 0) {
      firstPath = List.copyOf(path);
    }
    if (++count <= SHOWN_MAX) {
      String whole = String.join("", path);
      String field =
          path.reversed().stream().filter(step -> step.startsWith(".")).findFirst().orElse(".");
      changes.add(
          Difference.newBuilder()
              .setPath(whole.isEmpty() ? "" : shortened(whole.substring(1)))
              .setField(shortened(field.substring(1)))
              .setText(change.get())
              .build());
    }
  }

  private static String shortened(String path) {
    return path.length() <= PATH_MAX
        ? path
        : path.substring(0, PATH_MAX / 2) + "…" + path.substring(path.length() - PATH_MAX / 2);
  }

  private static String shown(String value) {
    String text = value.strip();
    return text.length() <= TEXT_MAX ? text : text.substring(0, TEXT_MAX) + "…";
  }

  private static boolean isValue(JsonElement node) {
    return switch (node) {
      case JsonObject object -> object.isEmpty();
      case JsonArray array -> array.isEmpty();
      default -> true;
    };
  }

  private static String text(JsonElement value) {
    return value.isJsonNull()
        ? ""
        : value.isJsonPrimitive() ? value.getAsString() : value.toString();
  }

  /** Returns the fields or items of a node, keyed by their path segments. */
  private static Map<String, JsonElement> children(JsonElement node) {
    Map<String, JsonElement> children = new LinkedHashMap<>();
    if (node instanceof JsonObject object) {
      object.asMap().forEach((name, value) -> children.put("." + name, value));
    } else if (node instanceof JsonArray array) {
      Map<String, Integer> named = new HashMap<>();
      for (int index = 0; index < array.size(); index++) {
        String name = name(array.get(index));
        int number = name == null ? 1 : named.merge(name, 1, Integer::sum);
        String step = "[" + (name == null ? index : name) + (number == 1 ? "" : "#" + number) + "]";
        children.put(children.containsKey(step) ? step + "#" + index : step, array.get(index));
      }
    }
    return children;
  }

  /**
   * Returns an item's name or type. In a Kubernetes list, these identify an item more reliably than
   * its index.
   */
  private static @Nullable String name(JsonElement item) {
    if (item instanceof JsonObject object) {
      for (String key : List.of("name", "type", "key", "ip")) {
        if (object.get(key) instanceof JsonPrimitive name && name.isString()) {
          return name.getAsString();
        }
      }
    }
    return null;
  }
}
