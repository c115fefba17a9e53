package dev.rowan.features.backup.transfer;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.command.TempFile;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.features.backup.snapshot.RestoreTarget;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.SnapshotResponse;
import dev.rowan.store.model.KvHash;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Imports from a running etcd cluster by downloading a snapshot, which contains all revisions,
 * leases, users and roles. Afterwards, etcd's HashKV is compared with that of the imported store.
 * If the user isn't allowed to take snapshots, or wants only some of the keys, the current keys are
 * read instead ({@link RangeImport}).
 */
public final class LiveImport {
  /** The maximum time to wait for the next chunk of a snapshot. */
  private static final int PART_SECONDS = 120;

  /**
   * How long a download waits for data before it checks whether the server is known to have failed.
   */
  private static final int CHECK_SECONDS = 3;

  private LiveImport() {}

  /**
   * Imports from etcd.
   *
   * @throws CommandException if the target isn't empty, or any step fails. In that case the target
   *     stays empty, unless the message says otherwise
   */
  public static Imported read(LiveSource from, Endpoint to, Progress progress)
      throws CommandException {
    try {
      RestoreTarget.checkEmpty(to);
    } catch (LogException e) {
      throw new CommandException(Restore.explain(e, to.toString()), e);
    }
    try (LiveEtcd etcd = LiveEtcd.connect(from)) {
      if (from.prefix().isEmpty()) {
        Optional<Imported> imported = bySnapshot(etcd, to, null, progress);
        if (imported.isPresent()) {
          return imported.get();
        }
      }
      return RangeImport.read(etcd, from.prefix(), to, progress);
    }
  }

  /**
   * Loads the initial data of a mirror from a snapshot of its source.
   *
   * @param ownership the row that marks the store as a mirror, which is stored in the same
   *     transaction as the data
   * @throws CommandException in the same cases as an import
   */
  public static Imported initializeMirror(
      LiveEtcd etcd, Endpoint to, MetaRow ownership, Progress progress) throws CommandException {
    return bySnapshot(etcd, to, ownership, progress)
        .orElseThrow(() -> new CommandException(etcd + " denied the request for a snapshot"));
  }

  /**
   * Imports from a snapshot. Returns an empty result if the user isn't allowed to take snapshots.
   */
  private static Optional<Imported> bySnapshot(
      LiveEtcd etcd, Endpoint to, @Nullable MetaRow ownership, Progress progress)
      throws CommandException {
    try (TempFile temp = TempFile.open(TempFile.nearestExistingDirectory(to.spoolDirectory()), 0)) {
      if (!download(etcd, temp, progress.firstHalf(), () -> false)) {
        return Optional.empty();
      }
      RestoreReport report =
          Restore.restoreHashed(
              temp.channel(), "the snapshot of " + etcd, to, ownership, progress.secondHalf());
      return Optional.of(new Imported(report, compare(etcd, report)));
    } catch (IOException e) {
      throw new CommandException("writing a snapshot to a file: " + e.getMessage(), e);
    }
  }

  /**
   * Downloads a snapshot. Returns false if the user isn't allowed to take one.
   *
   * @param failed reports whether the server is known to have failed, in which case a stalled
   *     download is aborted early
   */
  public static boolean download(
      LiveEtcd etcd, TempFile temp, Progress progress, BooleanSupplier failed)
      throws IOException, CommandException {
    BlockingClientCall<?, SnapshotResponse> parts = etcd.snapshot();
    try {
      long bytes = 0;
      SnapshotResponse part = nextPart(etcd, parts, failed);
      while (part != null) {
        for (ByteBuffer blob : part.getBlob().asReadOnlyByteBufferList()) {
          temp.write(blob);
        }
        bytes += part.getBlob().size();
        progress.at(bytes, bytes + part.getRemainingBytes());
        part = nextPart(etcd, parts, failed);
      }
      return true;
    } catch (StatusException e) {
      return rejected(etcd, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandException("interrupted", e);
    } finally {
      parts.cancel("the download has finished", null);
    }
  }

  /** Returns whether an import failed because the server didn't deliver its snapshot. */
  public static boolean isFailedDownload(CommandException failure) {
    return failure.getCause() instanceof StatusException
        || failure.getCause() instanceof TimeoutException;
  }

  private static @Nullable SnapshotResponse nextPart(
      LiveEtcd etcd, BlockingClientCall<?, SnapshotResponse> parts, BooleanSupplier failed)
      throws StatusException, InterruptedException, CommandException {
    for (int silentSeconds = CHECK_SECONDS; ; silentSeconds += CHECK_SECONDS) {
      try {
        return parts.read(CHECK_SECONDS, TimeUnit.SECONDS);
      } catch (TimeoutException e) {
        if (silentSeconds >= PART_SECONDS || failed.getAsBoolean()) {
          throw new CommandException(
              "downloading a snapshot from "
                  + etcd
                  + ": received no data for "
                  + silentSeconds
                  + " s",
              e);
        }
      }
    }
  }

  /**
   * Handles a failed snapshot request. Returns false if permission was denied, because the user may
   * still be allowed to read keys. Throws for any other failure.
   */
  private static boolean rejected(LiveEtcd etcd, StatusException e) throws CommandException {
    if (LiveEtcd.isUnsupported(e.getStatus())) {
      throw new CommandException(
          etcd
              + " does not support snapshots. If it is a kine server, specify its database:"
              + " --from kine:ENDPOINT. Otherwise specify the keys to import: --prefix",
          e);
    }
    if (e.getStatus().getCode() == Status.Code.PERMISSION_DENIED) {
      return false;
    }
    throw etcd.failed("taking a snapshot", e);
  }

  /** Compares etcd's hash of its keys with the hash of the imported keys. */
  private static String compare(LiveEtcd etcd, RestoreReport report) throws CommandException {
    KvHash ours = report.hash();
    if (ours == null) {
      return notCompared("the source was restored with --bump-revision");
    }
    HashKVResponse theirs;
    try {
      theirs = etcd.hash(ours.revision());
    } catch (StatusRuntimeException e) {
      return notCompared(e.getStatus().getCode() + ": " + e.getStatus().getDescription());
    }
    if (theirs.getCompactRevision() != ours.compactRevision()) {
      return notCompared("the source has compacted that revision");
    }
    if (theirs.getHash() != ours.hash()) {
      throw new CommandException(
          ("%s has a different HashKV at revision %s (%08x) than its source (%08x): delete"
                  + " the imported store")
              .formatted(report.target(), ours.revision(), ours.hash(), theirs.getHash()));
    }
    return Imported.EQUAL_HASH
        + "%s matches the source: %08x".formatted(ours.revision(), ours.hash());
  }

  private static String notCompared(String why) {
    return "the snapshot's SHA-256 was correct, but HashKV was not compared: " + why;
  }
}
