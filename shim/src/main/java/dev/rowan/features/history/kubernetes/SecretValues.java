package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.rowan.base.kubernetes.Json;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Hides the values of a Secret, but not its keys. Annotations that may contain copies of the values
 * are hidden too. For example, kubectl and Kubernetes operators store the whole object in an
 * annotation, and OpenShift stores a token in one.
 */
final class SecretValues {
  /**
   * The maximum length of a visible annotation, in characters. Longer annotations are hidden,
   * because they may contain a whole object or a token.
   */
  private static final int ANNOTATION_MAX = 100;

  /**
   * The placeholder for a hidden value. It is not valid base64, so that a Secret with hidden values
   * can't be applied by mistake.
   */
  private static final JsonPrimitive HIDDEN = new JsonPrimitive("(hidden)");

  private static final Set<String> MAPS = Set.of("data", "stringData");

  /**
   * The fields that are shown. All other fields are hidden, because in a damaged Secret they may
   * contain secret values.
   */
  private static final Set<String> SHOWN =
      Set.of("apiVersion", "kind", "metadata", "type", "immutable");

  private SecretValues() {}

  /** Hides the Secret's values, and returns whether it had any. */
  static boolean hide(JsonObject secret) {
    boolean found = false;
    for (Map.Entry<String, JsonElement> field : secret.entrySet()) {
      if (MAPS.contains(field.getKey()) && field.getValue() instanceof JsonObject map) {
        map.entrySet().forEach(each -> each.setValue(HIDDEN));
        found |= !map.isEmpty();
      } else if (!SHOWN.contains(field.getKey()) && !field.getValue().isJsonNull()) {
        field.setValue(HIDDEN);
        found = true;
      }
    }
    return found;
  }

  /**
   * Hides the annotations that may contain the Secret's values. Must be called before {@link
   * #hide}.
   */
  static void hideCopies(JsonObject secret) {
    JsonObject metadata = Json.object(secret, "metadata");
    JsonElement annotations = metadata.get("annotations");
    if (annotations instanceof JsonObject map) {
      NavigableSet<String> values = shortValues(secret);
      for (Map.Entry<String, JsonElement> annotation : map.entrySet()) {
        if (mayBeCopy(annotation.getKey(), annotation.getValue(), values)) {
          annotation.setValue(HIDDEN);
        }
      }
    } else if (annotations != null && !annotations.isJsonNull()) {
      metadata.add("annotations", HIDDEN);
    }
  }

  /**
   * Removes the hidden annotations, because kube-apiserver would store the placeholder as their
   * value. Returns whether any were removed.
   */
  static boolean removeCopies(JsonObject secret) {
    JsonObject metadata = Json.object(secret, "metadata");
    JsonObject annotations = Json.object(metadata, "annotations");
    boolean found = annotations.entrySet().removeIf(each -> each.getValue().equals(HIDDEN));
    if (annotations.isEmpty()) {
      metadata.remove("annotations");
    }
    return found;
  }

  /**
   * Returns whether an annotation may contain secret values. It isn't enough to hide long
   * annotations and those that contain a current value. A short annotation may be a copy of an
   * earlier version of the Secret, with different values.
   */
  private static boolean mayBeCopy(String key, JsonElement value, NavigableSet<String> values) {
    if (!value.isJsonPrimitive()) {
      return !value.isJsonNull();
    }
    String text = value.getAsString();
    return text.length() > ANNOTATION_MAX
        || key.contains("last-applied")
        || MAPS.stream().anyMatch(map -> text.contains('"' + map + '"'))
        || containsAny(text, values);
  }

  /**
   * Returns the Secret's values that would fit in a short annotation, in both stored and decoded
   * form. If one value is a prefix of another, only the shorter value is kept, because searching
   * for it finds both.
   */
  private static NavigableSet<String> shortValues(JsonObject secret) {
    NavigableSet<String> all = new TreeSet<>();
    for (String field : MAPS) {
      JsonObject map = Json.object(secret, field);
      for (String key : map.keySet()) {
        String value = Json.text(map, key);
        String plain = decoded(value);
        for (String text : List.of(value, plain, plain.strip())) {
          if (!text.isEmpty() && text.length() <= ANNOTATION_MAX) {
            all.add(text);
          }
        }
      }
    }
    NavigableSet<String> shortest = new TreeSet<>();
    for (String value : all) {
      if (shortest.isEmpty() || !value.startsWith(shortest.last())) {
        shortest.add(value);
      }
    }
    return shortest;
  }

  /**
   * Returns whether the text contains any of the values. Because no value is a prefix of another,
   * one lookup in the sorted set per offset is enough: only the greatest value that doesn't sort
   * after the remaining text can match.
   */
  private static boolean containsAny(String text, NavigableSet<String> values) {
    for (int at = 0; at < text.length(); at++) {
      String candidate = values.floor(text.substring(at));
      if (candidate != null && text.startsWith(candidate, at)) {
        return true;
      }
    }
    return false;
  }

  private static String decoded(String base64) {
    try {
      return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return base64;
    }
  }
}
