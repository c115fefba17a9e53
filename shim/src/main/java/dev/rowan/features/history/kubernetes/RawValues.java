package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.rowan.base.kubernetes.DecodeBudget;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.LimitException;
import dev.rowan.base.kubernetes.UndecodableValues;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Displays values without decoding them. Text is shown unchanged, and binary data as hex. */
public final class RawValues {
  /**
   * The start of the comment that follows an object's name when its other fields can't be decoded.
   */
  private static final String COMMENT = "# Rowan can't decode the other fields";

  private static final int BYTES_IN_LINE = 32;
  private static final int KEY_BYTES_MAX = 512;

  private RawValues() {}

  /**
   * Formats a value that isn't a Kubernetes object. A comment is appended if the value is
   * truncated.
   */
  public static String plain(ByteString value) {
    if (isText(value)) {
      return value.toStringUtf8();
    }
    String digits = HexFormat.of().formatHex(shown(value).toByteArray());
    return value.size() <= DecodeBudget.VALUE_BYTES_MAX
        ? digits
        : digits + "\n" + truncationNotice(value);
  }

  /**
   * Returns the comments that stand in for undecoded fields in an object's YAML, or an empty string
   * if all fields were decoded.
   */
  public static String comments(String yaml) {
    int at = yaml.indexOf("\n" + COMMENT);
    return at < 0 ? "" : yaml.substring(at + 1);
  }

  /**
   * Returns the placeholder for a value that may be a Secret (see {@link
   * UndecodableValues#mayBeSecret}).
   */
  public static String hidden(ByteString value) {
    return "# This value is hidden, because it may be a Secret that Rowan can't decode: %s bytes.\n"
        .formatted(value.size());
  }

  /**
   * Describes an object that can't be decoded.
   *
   * @param limit the limit that was exceeded, or null if decoding failed for another reason
   */
  static String describe(
      KubernetesObject object, ByteString content, boolean hidden, @Nullable LimitException limit) {
    if (object.encryption() != null) {
      return "# kube-apiserver has encrypted this object with %s: %s bytes.\n"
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
      text.append(bytes.length < content.size() ? truncationNotice(content) : "");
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
    return value.substring(0, Math.min(value.size(), DecodeBudget.VALUE_BYTES_MAX));
  }

  private static String truncationNotice(ByteString value) {
    return "# Rowan shows at most %s MiB as hex. %s more bytes follow.\n"
        .formatted(DecodeBudget.VALUE_BYTES_MAX >> 20, value.size() - DecodeBudget.VALUE_BYTES_MAX);
  }

  /**
   * Returns whether the bytes are valid UTF-8 and contain no control characters other than line
   * breaks and tabs.
   */
  private static boolean isText(ByteString value) {
    return value.isValidUtf8()
        && value
            .toString(StandardCharsets.UTF_8)
            .chars()
            .noneMatch(c -> Character.isISOControl(c) && c != '\n' && c != '\r' && c != '\t');
  }

  /**
   * Formats a key for use in a comment, by escaping it to ASCII and truncating it if it is long.
   */
  static String name(ByteString key) {
    return key.size() <= KEY_BYTES_MAX
        ? TextFormat.escapeBytes(key)
        : TextFormat.escapeBytes(key.substring(0, KEY_BYTES_MAX)) + "…";
  }
}
