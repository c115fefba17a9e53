package dev.rowan.backup.snapshot;

import static java.util.Objects.requireNonNull;

import dev.rowan.backup.snapshot.bolt.BoltReader;
import dev.rowan.backup.snapshot.bolt.DamagedException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.quorum.SeededMember;
import dev.rowan.store.model.Origin;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.jspecify.annotations.Nullable;

/**
 * Restores a snapshot of etcd or Rowan into an empty store: all kept revisions, the compact
 * revision, leases, users, roles and alarms, but not the members. The store gets a cluster id of
 * its own, so that no client takes it for the one that the snapshot is of.
 *
 * <p>The restore is one transaction. If it fails, the store stays empty and can be used again.
 */
public final class Restore {
  private Restore() {}

  /**
   * Restores a snapshot.
   *
   * @param progress is notified in bytes of the file
   * @throws CommandException if the file is damaged or the store is not empty. Nothing was restored
   *     then, unless the message says otherwise
   */
  public static RestoreReport restore(RestoreSource from, Endpoint target, Progress progress)
      throws CommandException {
    return restore(
        from,
        progress,
        target.toString(),
        target.spoolFolder(),
        (_, _) -> RestoreTarget.open(target));
  }

  /**
   * Restores one member of a new quorum. Every member is restored from the same file, on its own
   * machine.
   *
   * @throws CommandException as for an endpoint
   */
  public static RestoreReport restore(RestoreSource from, SeededMember target, Progress progress)
      throws CommandException {
    return restore(
        from,
        progress,
        target.file().toString(),
        new Endpoint.Sqlite(target.file()).spoolFolder(),
        (content, bytes) -> {
          RestoreTarget.checkNew(target);
          return RestoreTarget.open(target, Checksum.token(content, bytes) + from.bumpRevision());
        });
  }

  /** Restores one member of a new quorum from the directory that etcdutl restored for it. */
  public static RestoreReport restore(RestoredEtcd from, SeededMember target)
      throws CommandException {
    return restore(
        new RestoreSource(from.folder(), false, 0),
        Progress.IGNORED,
        target.file().toString(),
        from.folder(),
        (_, _) -> {
          RestoreTarget.checkNew(target);
          return RestoreTarget.open(target, from.token());
        });
  }

  /** Opens the store to fill, once the file turned out to be a snapshot of this many bytes. */
  private interface Opening {
    RestoreTarget open(FileChannel content, long bytes)
        throws IOException, LogException, CommandException;
  }

  private static RestoreReport restore(
      RestoreSource from, Progress progress, String target, Path spool, Opening opening)
      throws CommandException {
    try {
      boolean folder = Files.isDirectory(from.path());
      Path file = folder ? EtcdFolder.store(from.path(), from.walDir()) : from.path();
      FileTime written = Files.getLastModifiedTime(file);
      try (TempFile unpacked =
              ZippedSnapshot.isAt(file) ? ZippedSnapshot.unpack(file, spool) : null;
          FileChannel plain = unpacked == null ? FileChannel.open(file) : null) {
        FileChannel content = unpacked == null ? requireNonNull(plain) : unpacked.channel();
        long bytes = Checksum.check(content, file.toString(), folder || from.skipHashCheck());
        Source source = new Source(content, bytes, progress);
        source.lastCheck = () -> checkSame(file, written);
        source.bumpRevision = from.bumpRevision();
        source.etcd = folder ? from.path().toAbsolutePath() : null;
        return restore(source, target, opening);
      }
    } catch (NoSuchFileException e) {
      throw new CommandException("there is no file " + e.getFile(), e);
    } catch (IOException e) {
      throw unreadable(from.path().toString(), e);
    }
  }

  /** An etcd in another container may use the file, which its lock doesn't show here. */
  private static void checkSame(Path file, FileTime written) throws IOException, CommandException {
    if (!Files.getLastModifiedTime(file).equals(written)) {
      throw new CommandException(
          file + " was changed while it was read: stop the etcd that uses it");
    }
  }

  /**
   * Restores an open file that ends with its SHA-256. The report has the hash of the store's keys.
   *
   * @param name the file's, for messages
   * @param ownership the row of a store that is to follow the snapshot's source; null for none.
   *     Alarms then stay at the source
   * @throws CommandException as for a file with a name
   */
  public static RestoreReport restoreHashed(
      FileChannel file,
      String name,
      Endpoint target,
      @Nullable MetaRow ownership,
      Progress progress)
      throws CommandException {
    try {
      long bytes = Checksum.check(file, name, false);
      Source source = new Source(file, bytes, progress);
      source.ownership = ownership;
      return restore(source, target.toString(), (_, _) -> RestoreTarget.openHashed(target));
    } catch (IOException e) {
      throw unreadable(name, e);
    }
  }

  private static CommandException unreadable(String file, IOException e) {
    return e instanceof DamagedException
        ? new CommandException(file + " cannot be restored: " + e.getMessage(), e)
        : new CommandException("reading " + file + ": " + e, e);
  }

  /** Runs before what was read is committed. */
  private interface LastCheck {
    void run() throws IOException, CommandException;
  }

  /** A snapshot that is being read, and its progress. */
  private static final class Source {
    private final FileChannel content;
    private final BoltReader file;
    private final SnapshotHeader header;
    private final long bytes;
    private final Progress progress;
    private LastCheck lastCheck = () -> {};
    private long bumpRevision;

    /** The data directory; null for a snapshot. */
    private @Nullable Path etcd;

    private @Nullable MetaRow ownership;
    private long read;

    /** The caller closes the file. */
    Source(FileChannel content, long bytes, Progress progress)
        throws IOException, CommandException {
      this.content = content;
      this.file = BoltReader.of(content, bytes);
      this.header = SnapshotHeader.read(file);
      this.bytes = bytes;
      this.progress = progress;
    }

    <E extends Exception> void forEach(String bucket, BoltReader.Visitor<E> visitor)
        throws IOException, E {
      file.<E>forEach(
          bucket,
          (key, value) -> {
            visitor.entry(key, value);
            read += key.size() + value.size();
            progress.at(read, bytes);
          });
    }
  }

  private static RestoreReport restore(Source source, String name, Opening opening)
      throws IOException, CommandException {
    try (RestoreTarget target = opening.open(source.content, source.bytes)) {
      return fill(target, source);
    } catch (LogException e) {
      throw new CommandException(explain(e, name), e);
    }
  }

  private static RestoreReport fill(RestoreTarget target, Source source)
      throws IOException, CommandException, LogException {
    long compactRevision = source.header.compactRevision();
    RestoredHistory history = new RestoredHistory(compactRevision, target::add);
    source.forEach(EtcdBuckets.KEY, history);
    MetaRow ownership = source.ownership;
    for (SnapshotBucket kept : SnapshotBucket.values()) {
      if (ownership == null || kept != SnapshotBucket.ALARM) {
        source.<LogException>forEach(kept.bucket, (key, value) -> target.add(kept.row(key, value)));
      }
    }
    if (ownership != null) {
      target.add(ownership);
    }
    source.lastCheck.run();
    long revision = bumped(history.revision(), source.bumpRevision);
    Path etcd = source.etcd;
    if (etcd != null) {
      String place = etcd.toString();
      target.add(new Origin(Origin.Program.ETCD, history.revision(), revision, place).row());
    }
    RestoreReport report =
        target.finish(revision, source.bumpRevision > 0 ? revision : compactRevision);
    // The entries are smaller than the file, whose pages are never full.
    source.progress.at(source.bytes, source.bytes);
    return history.rowsLeftOut() ? report.withoutHash() : report;
  }

  /** Adds the value of --bump-revision to a revision. */
  public static long bumped(long revision, long bump) throws CommandException {
    if (bump > RowId.REVISION_MAX - revision) {
      throw new CommandException(
          "--bump-revision is too large: revisions go up to " + RowId.REVISION_MAX);
    }
    return revision + bump;
  }

  /** Tells the user why a store can't be filled. */
  public static String explain(LogException e, String target) {
    return switch (e) {
      case LogException.Conflict _ ->
          target + " is not empty: " + e.getMessage() + ". Move it away, or name a new one";
      case LogException.UnknownOutcome _ ->
          e.getMessage()
              + ". Whether everything was restored cannot be told: try again, and it is refused if"
              + " it was";
      default -> String.valueOf(e.getMessage());
    };
  }
}
