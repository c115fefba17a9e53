package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.DecodeBudget;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.LimitException;
import dev.rowan.base.kubernetes.YamlReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Parses JSON or YAML under the same limits as a stored value. */
public final class MappingParser {
  private MappingParser() {}

  /**
   * Parses a JSON or YAML mapping. Returns null if the text is not a mapping.
   *
   * @throws LimitException if the text exceeds a limit
   */
  public static @Nullable JsonObject parse(String text) {
    DecodeBudget.requireDecodable(text.length());
    ByteString bytes = ByteString.copyFromUtf8(text);
    try {
      return Json.parse(bytes, new DecodeBudget()) instanceof JsonObject object ? object : null;
    } catch (IOException notJson) {
      try {
        return YamlReader.read(bytes, new JsonObject());
      } catch (IOException notYaml) {
        return null;
      }
    }
  }
}
