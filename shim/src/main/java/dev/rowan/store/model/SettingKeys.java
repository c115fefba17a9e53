package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The settings that an operator stores as ordinary keys, so that permissions, replication and
 * backups cover them. A setting is all in its key's name, which the index knows without a read.
 *
 * <pre>
 * rowan/limits//a/=1048576    the keys under /a/ may take 1 MiB
 * rowan/erased//a/            the history drops what these keys held before this key's revision
 * </pre>
 */
public final class SettingKeys {
  public static final ByteString LIMITS = ByteString.copyFromUtf8("rowan/limits/");
  public static final ByteString ERASED = ByteString.copyFromUtf8("rowan/erased/");

  private static final Pattern LIMIT = Pattern.compile("(?s)(.*/)=([1-9][0-9]{0,17})");

  private SettingKeys() {}

  /** The maximum size of the keys under a prefix that ends with a slash. */
  public record Limit(ByteString prefix, long bytes) {
    /** Parses a key under {@link #LIMITS}. Returns null if it isn't a limit. */
    public static @Nullable Limit of(ByteString key) {
      Matcher parts = LIMIT.matcher(key.substring(LIMITS.size()).toStringUtf8());
      return parts.matches()
          ? new Limit(ByteString.copyFromUtf8(parts.group(1)), Long.parseLong(parts.group(2)))
          : null;
    }

    public ByteString key() {
      return keyStart(prefix).concat(ByteString.copyFromUtf8(Long.toString(bytes)));
    }

    /** Returns how the key of a prefix's limit starts. */
    public static ByteString keyStart(ByteString prefix) {
      return LIMITS.concat(prefix).concat(ByteString.copyFromUtf8("="));
    }
  }
}
