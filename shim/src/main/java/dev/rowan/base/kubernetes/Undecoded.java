package dev.rowan.base.kubernetes;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Shows values without decoding them: text as it is, and other bytes as hex. */
public final class Undecoded {
  /** Begins the comment that follows the name of an object whose other fields are missing. */
  private static final String COMMENT = "# Rowan can't decode the other fields";

  private static final int BYTES_IN_LINE = 32;
  private static final int KEY_BYTES_MAX = 512;

  private Undecoded() {}

  /** Shows a value that isn't an object. A comment follows if the value is truncated. */
  public static String plain(ByteString value) {
    if (isText(value)) {
      return value.toStringUtf8();
    }
    String digits = HexFormat.of().formatHex(shown(value).toByteArray());
    return value.size() <= Budget.VALUE_BYTES_MAX ? digits : digits + "\n" + cut(value);
  }

  /** The comments of an object's YAML that stand for fields; empty if none are missing. */
  public static String comments(String yaml) {
    int at = yaml.indexOf("\n" + COMMENT);
    return at < 0 ? "" : yaml.substring(at + 1);
  }

  /** The placeholder for a value that {@link Lookalikes#mayBeSecret}. */
  public static String hidden(ByteString value) {
    return "# This value is hidden, because it may be a Secret that Rowan can't decode: %d bytes.\n"
        .formatted(value.size());
  }

  /**
   * Describes an object.
   *
   * @param limit the exceeded limit; null if decoding failed for another reason
   */
  static String describe(
      KubernetesObject object, ByteString content, boolean hidden, @Nullable LimitException limit) {
    if (object.encryption() != null) {
      return "# kube-apiserver has encrypted this object with %s: %d bytes.\n"
          .formatted(object.encryption(), content.size());
    }
    String reason = limit == null ? "" : ", because " + limit.getMessage();
    if (limit != null && !hidden && content.byteAt(0) == '{' && isText(content)) {
      return "# Rowan shows this object as it is stored" + reason + ".\n" + content.toStringUtf8();
    }
    StringBuilder text = new StringBuilder(YamlPrinter.print(head(object)));
    text.append(COMMENT).append(reason).append(": ").append(content.size()).append(" bytes.\n");
    if (!hidden) {
      byte[] bytes = shown(content).toByteArray();
      text.ensureCapacity(text.length() + bytes.length * 2 + bytes.length / 8);
      for (int from = 0; from < bytes.length; from += BYTES_IN_LINE) {
        int to = Math.min(bytes.length, from + BYTES_IN_LINE);
        text.append("# ").append(HexFormat.of().formatHex(bytes, from, to)).append('\n');
      }
      text.append(bytes.length < content.size() ? cut(content) : "");
    }
    return text.toString();
  }

  private static JsonObject head(KubernetesObject object) {
    JsonObject metadata = new JsonObject();
    metadata.addProperty("name", object.name());
    if (!object.namespace().isEmpty()) {
      metadata.addProperty("namespace", object.namespace());
    }
    JsonObject head = new JsonObject();
    head.addProperty("apiVersion", object.apiVersion());
    head.addProperty("kind", object.kind());
    head.add("metadata", metadata);
    return head;
  }

  private static ByteString shown(ByteString value) {
    return value.substring(0, Math.min(value.size(), Budget.VALUE_BYTES_MAX));
  }

  private static String cut(ByteString value) {
    return "# Rowan shows %d MiB as hex at most. %d more bytes follow.\n"
        .formatted(Budget.VALUE_BYTES_MAX >> 20, value.size() - Budget.VALUE_BYTES_MAX);
  }

  /** Whether bytes are UTF-8 without other control characters than line ends and tabs. */
  private static boolean isText(ByteString value) {
    return value.isValidUtf8()
        && value
            .toString(StandardCharsets.UTF_8)
            .chars()
            .noneMatch(c -> Character.isISOControl(c) && c != '\n' && c != '\r' && c != '\t');
  }

  /** A key for a comment: the beginning of a long one, in ASCII. */
  static String name(ByteString key) {
    return key.size() <= KEY_BYTES_MAX
        ? TextFormat.escapeBytes(key)
        : TextFormat.escapeBytes(key.substring(0, KEY_BYTES_MAX)) + "…";
  }
}
