package dev.rowan.features.backup.archive;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Export;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.features.backup.snapshot.RestoreTarget;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.features.quorum.SeededMember;
import dev.rowan.proto.rowanpb.Moment;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Restores an archive into an empty store, or exports it as a snapshot file. Rows are written
 * directly to the log, because a running server would expire leases during the restore and thereby
 * shift the revisions.
 */
public final class ArchiveRestore {
  private ArchiveRestore() {}

  /**
   * The result of a completed restore.
   *
   * @param warning a warning that later writes may have been lost, or an empty string
   */
  public record Restored(RestoreChain chain, RestoreReport report, String warning) {}

  /**
   * The store to restore into.
   *
   * @param member null unless the store is a member of a new quorum
   */
  public record Target(Endpoint endpoint, @Nullable SeededMember member) {}

  /** Chooses how far to raise the revision, once the state to restore has been found. */
  public interface BumpChoice {
    RevisionBump.Fixed choose(RestoreChain chain, long newestRevision) throws CommandException;
  }

  /**
   * The options for a restore.
   *
   * @param unattended whether to remove NOSPACE alarms, so that the store accepts writes without
   *     operator intervention
   * @param inactiveWriterMarker identifies the last observed activity of the archive's writer, if
   *     the caller has found that writer to be inactive
   */
  public record Plan(BumpChoice bump, boolean unattended, String inactiveWriterMarker) {}

  /**
   * Restores a point in time, and returns a description of the result.
   *
   * @param at the point in time, or null for the latest state
   * @throws CommandException if the restore fails. The target then remains empty, unless the
   *     message says otherwise
   */
  public static String restore(
      ArchiveConfig from, @Nullable Moment at, RevisionBump bump, Target target, Progress progress)
      throws CommandException {
    try (Archive archive = from.openForCommand()) {
      BumpChoice choice =
          (chain, newest) -> bump.above(newest, chain.revision()).resolve(chain.last().time());
      Restored restored = restore(archive, at, new Plan(choice, false, ""), target, progress);
      if (restored == null) {
        throw empty(archive);
      }
      return restored.report().text("restored the state of " + restored.chain())
          + restored.warning();
    } catch (LogException e) {
      throw new CommandException(Restore.explain(e, target.endpoint().toString()), e);
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /**
   * Restores a point in time.
   *
   * @return the result, or null if no snapshot was ever finished
   */
  public static @Nullable Restored restore(
      Archive archive, @Nullable Moment at, Plan plan, Target target, Progress progress)
      throws IOException, LogException, CommandException {
    SeededMember member = target.member();
    if (member == null) {
      RestoreTarget.checkEmpty(target.endpoint());
    } else {
      RestoreTarget.checkNew(member);
    }
    // Read the end of the archive before choosing what to restore. If the archive grows in between,
    // the restored store will see the new writes as missing, and won't append to the archive.
    ArchiveTail end = ArchiveTail.read(archive);
    RestoreChain chain = RestoreChain.find(archive, at);
    if (chain == null) {
      return null;
    }
    if (member != null && at == null && chain.generation().clusterId() == member.clusterId()) {
      RunningQuorumCheck.check(archive, chain.generation());
    }
    String warning = warning(archive, at, chain);
    RestorePoint newest = end.newest();
    long revision =
        plan.bump.choose(chain, newest == null ? 0 : newest.revision()).apply(chain.revision());
    long revisionBump = revision - chain.revision();
    boolean whole =
        at == null
            || (newest != null
                && chain.last().name().equals(newest.name())
                && chain.revision() == newest.revision());
    List<MetaRow> notes =
        ArchiveNotes.restoredFrom(end, whole ? revision : 0, plan.inactiveWriterMarker);
    Path directory = nearestExistingDirectory(target.endpoint().spoolDirectory());
    try (ArchiveImage image =
            ArchiveImage.download(archive, chain, directory, progress.firstHalf());
        RestoreTarget store =
            member == null
                ? RestoreTarget.open(target.endpoint())
                : RestoreTarget.open(member, image.fingerprint() + revisionBump)) {
      if (plan.unattended) {
        image.dropSpaceAlarms();
      }
      for (MetaRow note : notes) {
        store.add(note);
      }
      return new Restored(
          chain, image.restoreInto(store, revisionBump, progress.secondHalf()), warning);
    }
  }

  private static String warning(Archive archive, @Nullable Moment at, RestoreChain chain)
      throws IOException {
    if (at == null) {
      return archive.missingDataWarning();
    }
    if (at.getRevision() > 0) {
      return chain.unreadWarning(archive);
    }
    RestorePoint newest = archive.newest(archive.generations());
    boolean last = newest != null && newest.name().equals(chain.last().name());
    return chain.unreadWarning(archive)
        + chain.clockWarning(archive)
        + (last ? archive.missingDataWarning() : "");
  }

  /**
   * Returns the directory or its nearest existing ancestor, because a new data directory is only
   * created after the download.
   */
  private static Path nearestExistingDirectory(Path directory) {
    Path parent = directory.getParent();
    return parent == null || Files.exists(directory) ? directory : nearestExistingDirectory(parent);
  }

  /** Reads a point in time while its temporary files exist. */
  public interface ImageUse<R> {
    /**
     * @param state describes the point in time
     * @param warning says why later writes may be missing; empty if there is no such doubt
     */
    R of(ArchiveImage image, String state, String warning)
        throws IOException, LogException, CommandException;
  }

  /** Downloads a point in time into a directory, and passes it on. */
  public static <R> R read(
      ArchiveConfig from, @Nullable Moment at, Path directory, Progress progress, ImageUse<R> use)
      throws CommandException {
    try (Archive archive = from.openForCommand()) {
      RestoreChain chain = RestoreChain.find(archive, at);
      if (chain == null) {
        throw empty(archive);
      }
      try (var image = ArchiveImage.download(archive, chain, directory, progress)) {
        return use.of(image, chain.toString(), warning(archive, at, chain));
      }
    } catch (LogException e) {
      throw new CommandException(String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** Exports a point in time to a new snapshot file, and returns a description of the result. */
  public static String export(ArchiveConfig from, @Nullable Moment at, Path file, Progress progress)
      throws CommandException {
    return read(
        from,
        at,
        Export.directoryOfNew(file),
        progress.firstHalf(),
        (image, state, warning) -> {
          Export.Scan scan =
              visitor -> {
                var _ = visitor.head(image.head());
                image.meta().forEach(visitor::meta);
                image.rows(visitor::row, progress.secondHalf());
              };
          var content =
              new Export.Content(image.head().clusterId(), image.bytes(), null, null, scan);
          long bytes = Export.write(content, file, _ -> {});
          return "exported the state of %s to %s: %s bytes\n".formatted(state, file, bytes)
              + warning;
        });
  }

  static CommandException empty(Archive archive) {
    return new CommandException(archive + " has no backup");
  }

  static CommandException failure(IOException e) {
    return new CommandException(describe(e), e);
  }

  /**
   * Returns the message to show for a failure. File system exceptions include their type, because
   * their message alone is unclear.
   */
  public static String describe(Exception e) {
    return e instanceof FileSystemException
            || e instanceof RuntimeException
            || e.getMessage() == null
        ? e.toString()
        : e.getMessage();
  }
}
