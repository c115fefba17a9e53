package dev.rowan.it.chart;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * A Kubernetes object rendered by the chart.
 *
 * @param text the rendered YAML
 * @param fields the parsed YAML
 */
record Rendered(String text, Map<?, ?> fields) {
  private static final Pattern DOCUMENTS = Pattern.compile("(?m)^---\\s*$");

  /** Parses Helm's output into objects, in order. */
  static List<Rendered> all(String output) {
    List<Rendered> all = new ArrayList<>();
    for (String text : DOCUMENTS.split(output, -1)) {
      Object read = new Load(LoadSettings.builder().build()).loadFromString(text);
      if (read instanceof Map<?, ?> fields) {
        all.add(new Rendered(text, fields));
      } else if (read != null) {
        throw new IllegalArgumentException("not an object: " + text);
      }
    }
    return all;
  }

  String kind() {
    return text("kind");
  }

  String apiVersion() {
    return text("apiVersion");
  }

  String name() {
    return text("metadata", "name");
  }

  /** Returns the value at a path as a string. Fails if the path doesn't exist. */
  String text(Object... path) {
    return at(path).toString();
  }

  /** Returns the object in the list that has the given name. */
  static Map<?, ?> named(List<?> objects, String name) {
    return objects.stream()
        .map(Map.class::cast)
        .filter(object -> name.equals(object.get("name")))
        .findFirst()
        .orElseThrow();
  }

  List<?> list(Object... path) {
    return (List<?>) at(path);
  }

  /**
   * Returns the value at a path of field names and list indexes. Fails if the path doesn't exist.
   */
  Object at(Object... path) {
    return find(path)
        .orElseThrow(() -> new AssertionError(List.of(path) + " is missing in\n" + text));
  }

  Optional<Object> find(Object... path) {
    Object here = fields;
    for (Object step : path) {
      Object next = null;
      if (here instanceof Map<?, ?> map) {
        next = map.get(step);
      } else if (here instanceof List<?> list && step instanceof Integer index) {
        next = index < list.size() ? list.get(index) : null;
      }
      if (next == null) {
        return Optional.empty();
      }
      here = next;
    }
    return Optional.of(Objects.requireNonNull(here));
  }
}
