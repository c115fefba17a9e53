package dev.rowan.backup.transfer;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.backup.snapshot.Progress;
import dev.rowan.backup.snapshot.Restore;
import dev.rowan.backup.snapshot.RestoreReport;
import dev.rowan.backup.snapshot.RestoreTarget;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.model.Origin;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports kine's current keys from its database, with the revisions at which they were created and
 * last changed. The new store is compacted at kine's newest revision.
 *
 * <p>The id of a lease in kine is its time to live. The import grants a lease with the same id, so
 * that its keys live for that time from the import on, and clients can use the id as before.
 */
public final class KineImport {
  private static final Logger LOG = LoggerFactory.getLogger(KineImport.class);

  /** kube-apiserver's controllers write every two seconds. */
  private static final Duration QUIET = Duration.ofSeconds(3);

  /** Another kine on a database server may have only a kube-apiserver, which renews its lease. */
  private static final Duration QUIET_WITH_LEASES = Duration.ofSeconds(11);

  /** The warning after an import that leaves kine's table where it is. */
  public static final String BACKUPS =
      "kine's table is no longer updated: a job that backs up only that table must now back up"
          + " Rowan's store";

  private KineImport() {}

  /** The outcome of {@link #takeOver}. */
  public sealed interface Takeover {
    record Imported() implements Takeover {}

    /** A database failed, or the store wasn't empty. */
    record DatabaseFailed(String message, LogException cause) implements Takeover {}

    /** A kine still writes, or the store doesn't hold what was written. */
    record Rejected(String message) implements Takeover {}
  }

  /**
   * Moves the data of a kine that this process replaces into a new store. Its table stays as it is.
   * Several instances may do so at once: the first one fills the store.
   *
   * @param requestBytesMax of the server; the import names the keys that exceed it
   * @param stopAsked ends the wait for a silent kine, and the import is then rejected
   */
  public static Takeover takeOver(
      Endpoint kine, Endpoint to, long requestBytesMax, Future<?> stopAsked) {
    LOG.atInfo().addKeyValue("kine", kine).log("importing the data of kine");
    String doing = "importing the data of kine: ";
    try {
      RestoreReport report = readIdle(kine, to, requestBytesMax, stopAsked);
      LOG.atInfo()
          .addKeyValue("kine", kine)
          .addKeyValue("revision", report.head().revision())
          .addKeyValue("keys", report.rows())
          .log("imported the data of kine; its table is no longer used, and stays as it is");
      if (!report.oversized().isEmpty()) {
        LOG.atWarn()
            .addKeyValue("keys", report.oversized())
            .log("these keys exceed --max-request-bytes, so clients cannot update them");
      }
      return new Takeover.Imported();
    } catch (LogException e) {
      return new Takeover.DatabaseFailed(doing + Restore.explain(e, to.toString()), e);
    } catch (CommandException.Unverified e) {
      return new Takeover.DatabaseFailed(doing + e.getMessage(), e.failure);
    } catch (CommandException e) {
      return new Takeover.Rejected(doing + e.getMessage());
    }
  }

  /**
   * Imports kine's keys.
   *
   * @param from the database with kine's table
   * @throws CommandException if there is no table, the target isn't empty, or anything fails. The
   *     target stays empty then, unless the message says otherwise
   */
  public static RestoreReport read(Endpoint from, Endpoint to, Progress progress)
      throws CommandException {
    try {
      return read(from, to, StoreConfig.DEFAULTS.limits().requestBytesMax(), progress, () -> {});
    } catch (LogException e) {
      throw new CommandException(Restore.explain(e, to.toString()), e);
    }
  }

  /**
   * The same, but rejects a kine that still writes: what it wrote after the import would be lost.
   */
  private static RestoreReport readIdle(
      Endpoint from, Endpoint to, long requestBytesMax, Future<?> stopAsked)
      throws LogException, CommandException {
    long began = System.nanoTime();
    long first = revisionOf(from);
    // The long wait comes first, because a server may limit how long a transaction idles.
    if (from instanceof Endpoint.Server && hasLeases(from)) {
      pause(QUIET_WITH_LEASES.minusNanos(System.nanoTime() - began), stopAsked);
      checkUnchanged(from, first);
    }
    return read(
        from,
        to,
        requestBytesMax,
        Progress.IGNORED,
        () -> {
          pause(QUIET.minusNanos(System.nanoTime() - began), stopAsked);
          checkUnchanged(from, first);
        });
  }

  private static void checkUnchanged(Endpoint kine, long revision)
      throws LogException, CommandException {
    if (revisionOf(kine) != revision) {
      throw new CommandException(
          "a kine still writes to " + kine + ": stop every kine on it, and start Rowan again");
    }
  }

  /** Whether any key has a lease, or is one of Kubernetes' Lease objects. */
  private static boolean hasLeases(Endpoint kine) throws LogException {
    var found = new AtomicBoolean();
    try (KineTable table = kine.openKine()) {
      table.rows(row -> {
        if (row.leaseId() != 0 || row.key().toStringUtf8().contains("/leases/")) {
          found.set(true);
        }
      });
    }
    return found.get();
  }

  /** Whether a kine has written since an import. A database server may have several. */
  public static boolean stillWrites(Endpoint kine, RestoreReport imported) throws CommandException {
    try {
      if (kine instanceof Endpoint.Server) {
        pause(hasLeases(kine) ? QUIET_WITH_LEASES : QUIET, new CompletableFuture<>());
      }
      return revisionOf(kine) != imported.head().revision();
    } catch (LogException e) {
      return false; // the import itself has succeeded
    }
  }

  private static void pause(Duration time, Future<?> stopAsked) throws CommandException {
    try {
      var _ = stopAsked.get(time.toNanos(), TimeUnit.NANOSECONDS);
      throw new CommandException("asked to stop");
    } catch (TimeoutException e) {
      LOG.trace("the pause is over");
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandException("interrupted", e);
    }
  }

  /** Runs after everything was written, and before it is committed. */
  private interface LastCheck {
    void check() throws LogException, CommandException;
  }

  private static RestoreReport read(
      Endpoint from, Endpoint to, long requestBytesMax, Progress progress, LastCheck lastCheck)
      throws LogException, CommandException {
    if (revisionOf(from) < 1) {
      throw new CommandException("kine's table in " + from + " is empty");
    }
    // Two connections must do, and creating the target's tables needs both.
    try (RestoreTarget target = RestoreTarget.open(to)) {
      target.limitRequests(requestBytesMax);
      long revision = copy(from, target, progress);
      target.add(origin(from, revision, revision).row());
      lastCheck.check();
      return target.finish(revision, revision);
    }
  }

  private static long revisionOf(Endpoint kine) throws LogException {
    try (KineTable table = kine.openKine()) {
      return table.revision();
    }
  }

  /** Returns kine's revision. */
  private static long copy(Endpoint from, RestoreTarget target, Progress progress)
      throws LogException {
    Set<Long> leases = new TreeSet<>();
    try (KineTable table = from.openKine()) {
      table.rows(row -> {
        target.add(row);
        if (row.leaseId() != 0) {
          leases.add(row.leaseId());
        }
        progress.at(row.revision(), table.revision());
      });
      for (long seconds : leases) {
        target.add(
            new MetaRow(LeaseRows.BUCKET, LeaseRows.id(seconds), LeaseRows.blob(seconds, seconds)));
      }
      return table.revision();
    }
  }

  /** The origin of a store that has replaced kine's table at these revisions of both. */
  public static Origin origin(Endpoint from, long revision, long storeRevision) {
    String place =
        from instanceof Endpoint.Sqlite(Path file) ? file.toAbsolutePath().toString() : "";
    return new Origin(Origin.Program.KINE, revision, storeRevision, place);
  }
}
