package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the etcd or kine server from which a store's data was imported. It is stored in a meta
 * row, which is ignored by Rowan versions that don't know its bucket.
 *
 * @param revision the latest revision of the imported data
 * @param imported the store's latest revision just after the import
 * @param location etcd's data directory or kine's database file; empty if kine used a database
 *     server
 */
public record Origin(Program program, long revision, long imported, String location) {
  /** The meta bucket that contains the origin row. */
  public static final String BUCKET = "origin";

  private static final ByteString ID = ByteString.copyFromUtf8("import");

  private static final Pattern CONTENT =
      Pattern.compile("(?s)(etcd|kine) ([0-9]{1,18}) ([0-9]{1,18}) (.*)");

  /** The kind of server that Rowan replaces. */
  public enum Program {
    ETCD,
    KINE;

    /** Returns the lower-case name, which is used both in messages and in the stored row. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Encodes the origin as a meta row, with content such as {@code etcd 42 42 /var/lib/etcd}. */
  public MetaRow row() {
    String content = program + " " + revision + " " + imported + " " + location;
    return new MetaRow(BUCKET, ID, ByteString.copyFromUtf8(content));
  }

  /** Decodes a row's content. Returns null if this version doesn't recognize the format. */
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
