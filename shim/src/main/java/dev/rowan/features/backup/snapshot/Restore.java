package dev.rowan.features.backup.snapshot;

import static java.util.Objects.requireNonNull;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.command.TempFile;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.bolt.BoltReader;
import dev.rowan.features.backup.snapshot.bolt.DamagedException;
import dev.rowan.features.quorum.SeededMember;
import dev.rowan.store.model.Origin;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.jspecify.annotations.Nullable;

/**
 * Restores an etcd or Rowan snapshot into an empty store. This includes all retained revisions, the
 * compact revision, leases, users, roles and alarms, but not the members. The store gets a new
 * cluster ID, so that no client mistakes it for the store from which the snapshot was taken.
 *
 * <p>The restore runs in a single transaction. If it fails, the store stays empty and can be
 * reused.
 */
public final class Restore {
  private Restore() {}

  /**
   * Restores a snapshot.
   *
   * @param progress receives the progress, measured in bytes of the file
   * @throws CommandException if the file is damaged or the store is not empty. In that case nothing
   *     was restored, unless the message says otherwise
   */
  public static RestoreReport restore(RestoreSource from, Endpoint target, Progress progress)
      throws CommandException {
    return restore(
        from,
        progress,
        target.toString(),
        target.spoolDirectory(),
        _ -> RestoreTarget.open(target));
  }

  /**
   * Restores one member of a new quorum. Every member is restored from the same file, on its own
   * host.
   *
   * @throws CommandException in the same cases as a restore into an endpoint
   */
  public static RestoreReport restore(RestoreSource from, SeededMember target, Progress progress)
      throws CommandException {
    return restore(
        from,
        progress,
        target.file().toString(),
        new Endpoint.Sqlite(target.file()).spoolDirectory(),
        source -> {
          RestoreTarget.checkNew(target);
          long token = Checksum.token(source.content, source.bytes);
          return RestoreTarget.open(target, token + source.bump.amount());
        });
  }

  /** Restores one member of a new quorum from the directory that etcdutl restored for it. */
  public static RestoreReport restore(RestoredEtcd from, SeededMember target)
      throws CommandException {
    return restore(
        new RestoreSource(from.directory(), false, 0),
        Progress.IGNORED,
        target.file().toString(),
        from.directory(),
        _ -> {
          RestoreTarget.checkNew(target);
          return RestoreTarget.open(target, from.token());
        });
  }

  /** Opens the target store. Called once the file has been recognized as a snapshot. */
  private interface TargetOpener {
    RestoreTarget open(Source source) throws IOException, LogException, CommandException;
  }

  private static RestoreReport restore(
      RestoreSource from, Progress progress, String target, Path spool, TargetOpener opening)
      throws CommandException {
    try {
      boolean directory = Files.isDirectory(from.path());
      Path file = directory ? EtcdDataDirectory.store(from.path(), from.walDir()) : from.path();
      FileTime written = Files.getLastModifiedTime(file);
      try (TempFile unpacked =
              ZippedSnapshot.isAt(file) ? ZippedSnapshot.unpack(file, spool) : null;
          FileChannel plain = unpacked == null ? FileChannel.open(file) : null) {
        FileChannel content = unpacked == null ? requireNonNull(plain) : unpacked.channel();
        long bytes = Checksum.check(content, file.toString(), directory || from.skipHashCheck());
        Source source = new Source(content, bytes, progress);
        source.lastCheck = () -> checkUnmodified(file, written);
        source.bump = from.bump().resolve(written.toInstant());
        source.etcd = directory ? from.path().toAbsolutePath() : null;
        return restore(source, target, opening);
      }
    } catch (NoSuchFileException e) {
      throw new CommandException("no such file: " + e.getFile(), e);
    } catch (IOException e) {
      throw unreadable(from.path().toString(), e);
    }
  }

  /**
   * Fails if the file was modified during the restore. An etcd server in another container may be
   * using the file, and its lock would not be visible to this process.
   */
  private static void checkUnmodified(Path file, FileTime written)
      throws IOException, CommandException {
    if (!Files.getLastModifiedTime(file).equals(written)) {
      throw new CommandException(
          file + " was modified while it was being read: stop the etcd server that uses it");
    }
  }

  /**
   * Restores from an open file that ends with its SHA-256. The report includes the hash of the
   * store's keys.
   *
   * @param name the name of the file, for use in messages
   * @param ownership the row that marks the store as a mirror of the snapshot's source, or null if
   *     it isn't a mirror. The source's alarms aren't restored into a mirror
   * @throws CommandException in the same cases as a restore from a path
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
      return restore(source, target.toString(), _ -> RestoreTarget.openHashed(target));
    } catch (IOException e) {
      throw unreadable(name, e);
    }
  }

  static CommandException unreadable(String file, IOException e) {
    return e instanceof DamagedException
        ? new CommandException(file + " cannot be restored: " + e.getMessage(), e)
        : new CommandException("reading " + file + ": " + FileErrors.describe(e), e);
  }

  /** A check that runs just before the restored data is committed. */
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
    private RevisionBump.Fixed bump = RevisionBump.NONE;

    /** The etcd data directory that is being imported, or null for a snapshot file. */
    private @Nullable Path etcd;

    private @Nullable MetaRow ownership;
    private long read;

    /** Reads the snapshot's header. The caller remains responsible for closing the file. */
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

  private static RestoreReport restore(Source source, String name, TargetOpener opening)
      throws IOException, CommandException {
    try (RestoreTarget target = opening.open(source)) {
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
    long revision = source.bump.apply(history.revision());
    Path etcd = source.etcd;
    if (etcd != null) {
      String sourcePath = etcd.toString();
      target.add(new Origin(Origin.Program.ETCD, history.revision(), revision, sourcePath).row());
    }
    RestoreReport report =
        target.finish(revision, source.bump.amount() > 0 ? revision : compactRevision);
    // Report completion explicitly, because the file's bbolt pages are never full, so the entries
    // add up to less
    // than the file's size.
    source.progress.at(source.bytes, source.bytes);
    return history.rowsLeftOut() ? report.withoutHash() : report;
  }

  /** Returns a message that explains why a store couldn't be loaded. */
  public static String explain(LogException e, String target) {
    return switch (e) {
      case LogException.Conflict _ ->
          target
              + " is not empty: "
              + e.getMessage()
              + ". Specify a new store, or first move the file away or drop the tables";
      case LogException.UnknownOutcome _ ->
          e.getMessage()
              + ". It is unknown whether the restore completed: retry it, and it will be "
              + "refused if it did";
      case LogException.Unavailable _,
          LogException.Rejected _,
          LogException.Full _,
          LogException.Pruned _,
          LogException.Corrupt _ ->
          String.valueOf(e.getMessage());
    };
  }
}
