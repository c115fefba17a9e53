package dev.rowan.server.start;

import static java.util.Objects.requireNonNull;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.store.LostWrites;
import dev.rowan.store.model.KnownState;
import dev.rowan.store.model.RevisionSkip;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.OptionalLong;
import java.util.function.IntToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A local record of which store a server last served, and of the revision that the store had
 * reached. The record outlives the process, so that the next startup can detect a store that was
 * rolled back or has vanished.
 *
 * @param epoch as in {@link KnownState}
 * @param owner as in {@link KnownState}
 * @param location a hash of the endpoint
 * @param vanished whether the store was missing, or its database unavailable, when it was last used
 */
public record LastServed(
    Head head, long epoch, boolean owner, long timeMillis, int location, boolean vanished) {
  private static final String PREFIX = "rowan last served";

  /**
   * All records have the same length, so that a single in-place write replaces the previous record.
   * The last field is unused.
   */
  private static final String FORMAT =
      PREFIX
          + " cluster=%016x position=%016x token=%016x revision=%016x epoch=%016x time=%016x"
          + " location=%08x vanished=%x owner=%x stopped=%x\n";

  private static final Pattern CONTENT =
      Pattern.compile(FORMAT.replaceAll("%[0-9]*x", "([0-9a-f]{1,16})"));

  /**
   * Returns the path of the record's file.
   *
   * @param directory the value of --state-dir, or null to use the directory of the SQLite file
   */
  public static Path file(Endpoint endpoint, @Nullable Path directory) {
    return directory == null && endpoint instanceof Endpoint.Sqlite(Path store)
        ? Path.of(store + "-served")
        : requireNonNull(directory).resolve("last-served");
  }

  /** Returns null if there is no record, or if a crash has damaged it. */
  public static @Nullable LastServed read(Path file) {
    Matcher fields;
    try {
      fields = CONTENT.matcher(content(file));
    } catch (IOException e) {
      return null;
    }
    if (!fields.matches()) {
      return null;
    }
    IntToLongFunction field = number -> Long.parseUnsignedLong(fields.group(number), 16);
    return new LastServed(
        new Head(
            field.applyAsLong(2),
            field.applyAsLong(4),
            -1,
            field.applyAsLong(3),
            field.applyAsLong(1)),
        field.applyAsLong(5),
        field.applyAsLong(9) != 0,
        field.applyAsLong(6),
        (int) field.applyAsLong(7),
        field.applyAsLong(8) != 0);
  }

  private static String content(Path file) throws IOException {
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      return "";
    }
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(2 * FORMAT.length()), StandardCharsets.ISO_8859_1);
    }
  }

  /**
   * Returns whether the file may be overwritten, which is the case if it is empty or contains a
   * record. A file of zeros also qualifies, because a power failure can leave one.
   */
  static boolean mayOverwrite(Path file) throws IOException {
    String content = content(file);
    return content.startsWith(PREFIX) || content.chars().allMatch(each -> each == 0);
  }

  /**
   * Raises the revision of a stopped store above both its current revision and the last revision
   * that this host is known to have served. This method blocks.
   */
  public static RevisionSkip bump(Endpoint endpoint, Path file, OptionalLong by)
      throws LogException {
    try (var log = (RewindableLog) endpoint.openExisting()) {
      LastServed record = read(file);
      return LostWrites.bump(
          log, by, record == null ? null : record.knownStateFor(endpoint, log.head(), file));
    }
  }

  static int location(Endpoint endpoint) {
    return endpoint.toString().hashCode();
  }

  byte[] encode() {
    return FORMAT
        .formatted(
            head.clusterId(),
            head.position(),
            head.token(),
            head.revision(),
            epoch,
            timeMillis,
            location,
            vanished ? 1 : 0,
            owner ? 1 : 0,
            0)
        .getBytes(StandardCharsets.US_ASCII);
  }

  /** Overwrites the record in place. This method blocks. */
  void write(Path file, boolean sync) throws IOException {
    try (FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
      channel.write(ByteBuffer.wrap(encode()), 0);
      if (sync) {
        channel.force(false);
      }
    }
  }

  /**
   * Returns whether this record, which was read from the given file, describes a store at the
   * endpoint. A record next to a SQLite file does so however the file's path is spelled.
   */
  boolean describes(Endpoint endpoint, Path file) {
    return location == location(endpoint)
        || (endpoint instanceof Endpoint.Sqlite && file.equals(file(endpoint, null)));
  }

  LastServed asVanished() {
    return new LastServed(head, epoch, owner, timeMillis, location, true);
  }

  /**
   * Returns the state that the given store is known to have reached, or null if this record doesn't
   * apply to that store. If the recorded store has vanished, the record also applies to its
   * replacement, which must not reuse revisions that clients have seen.
   */
  public @Nullable KnownState knownStateFor(Endpoint endpoint, Head store, Path file) {
    String source = "the record in " + file;
    if (store.clusterId() == head.clusterId()) {
      return new KnownState(head.revision(), head, epoch, owner, timeMillis, source);
    }
    return vanished && describes(endpoint, file) && head.revision() > store.revision()
        ? new KnownState(head.revision(), null, 0, false, timeMillis, source)
        : null;
  }
}
