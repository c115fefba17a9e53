package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The etcd or kine whose data a store was imported from. The store keeps it in a meta row, which
 * versions that don't know the bucket ignore.
 *
 * @param revision newest revision of the imported data
 * @param imported newest revision of the store after the import
 * @param place the etcd's directory or the kine's file; empty if kine used a database server
 */
public record Origin(Program program, long revision, long imported, String place) {
  /** The meta bucket of the origin. */
  public static final String BUCKET = "origin";

  private static final ByteString ID = ByteString.copyFromUtf8("import");

  private static final Pattern CONTENT =
      Pattern.compile("(?s)(etcd|kine) ([0-9]{1,18}) ([0-9]{1,18}) (.*)");

  /** A program that Rowan replaces. */
  public enum Program {
    ETCD,
    KINE;

    /** The name as in messages, and as it is stored. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Encodes the origin, such as {@code etcd 42 42 /var/lib/etcd}. */
  public MetaRow row() {
    String content = program + " " + revision + " " + imported + " " + place;
    return new MetaRow(BUCKET, ID, ByteString.copyFromUtf8(content));
  }

  /** Decodes a row's content; null if it has a form that this version doesn't know. */
  public static @Nullable Origin decode(ByteString content) {
    Matcher parts = CONTENT.matcher(content.toStringUtf8());
    if (!parts.matches()) {
      return null;
    }
    return new Origin(
        Program.valueOf(parts.group(1).toUpperCase(Locale.ROOT)),
        Long.parseLong(parts.group(2)),
        Long.parseLong(parts.group(3)),
        parts.group(4));
  }
}
