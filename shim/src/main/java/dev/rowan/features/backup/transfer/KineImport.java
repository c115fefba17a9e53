package dev.rowan.features.backup.transfer;

import static java.util.Objects.requireNonNull;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.features.backup.snapshot.RestoreTarget;
import dev.rowan.store.ImportSize;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.model.Origin;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports kine's current keys from its database, with the revisions at which they were created and
 * last modified. The new store is compacted at kine's latest revision.
 */
public final class KineImport {
  private static final Logger LOG = LoggerFactory.getLogger(KineImport.class);

  /**
   * How long kine's table must stay unchanged to be considered idle. kube-apiserver's controllers
   * write every two seconds.
   */
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(3);

  /**
   * The longer idle period that applies if kine uses a database server and has leases. Another kine
   * server may share the database, and its only writes may be kube-apiserver's lease renewals.
   */
  private static final Duration IDLE_PERIOD_WITH_LEASES = Duration.ofSeconds(11);

  /** The warning that is shown after an import that leaves kine's table in the database. */
  public static final String BACKUP_WARNING =
      "kine's table is no longer updated: a job that backs up only that table must now back up"
          + " Rowan's store";

  private KineImport() {}

  /** The outcome of {@link #importAtStartup}. */
  public sealed interface ImportResult {
    record Imported() implements ImportResult {}

    /** A database failed, or the target store wasn't empty. */
    record DatabaseFailed(String message, LogException cause) implements ImportResult {}

    /**
     * The import was rejected because kine's keys don't fit, a kine server is still writing, or the
     * new store doesn't match the data that was read from kine.
     */
    record Rejected(String message) implements ImportResult {}
  }

  /**
   * Imports kine's data into a new store when this process replaces a kine server. kine's table is
   * left unchanged. If several instances do this concurrently, the first one loads the store.
   *
   * @param config the server's limits. The import is rejected if the store would refuse writes, and
   *     reports the keys that exceed the size of a request
   * @param stopRequested when completed, aborts the wait for kine to become idle, and the import is
   *     rejected
   */
  public static ImportResult importAtStartup(
      Endpoint kine, Endpoint to, StoreConfig config, MemoryPool memory, Future<?> stopRequested) {
    LOG.atInfo().addKeyValue("kine", kine).log("importing kine's data");
    String doing = "importing kine's data: ";
    try {
      RestoreReport report = readIdle(kine, to, config, memory, stopRequested);
      LOG.atInfo()
          .addKeyValue("kine", kine)
          .addKeyValue("revision", report.head().revision())
          .addKeyValue("keys", report.rows())
          .log("imported kine's data; its table is no longer used, and is left unchanged");
      if (!report.oversized().isEmpty()) {
        LOG.atWarn()
            .addKeyValue("keys", report.oversized())
            .log("these keys exceed --max-request-bytes, so clients cannot update them");
      }
      return new ImportResult.Imported();
    } catch (LogException e) {
      return new ImportResult.DatabaseFailed(doing + Restore.explain(e, to.toString()), e);
    } catch (CommandException.Unverified e) {
      return new ImportResult.DatabaseFailed(doing + e.getMessage(), e.failure);
    } catch (CommandException e) {
      return new ImportResult.Rejected(doing + e.getMessage());
    }
  }

  /**
   * Imports kine's keys.
   *
   * @param from the database that contains kine's table
   * @throws CommandException if there is no table, the target isn't empty, or any step fails. In
   *     that case the target stays empty, unless the message says otherwise
   */
  public static RestoreReport read(Endpoint from, Endpoint to, Progress progress)
      throws CommandException {
    if (!from.equals(to)) {
      rejectReplaced(from);
    }
    try {
      return read(from, to, StoreConfig.DEFAULTS.limits().requestBytesMax(), progress, () -> {});
    } catch (LogException e) {
      throw new CommandException(Restore.explain(e, to.toString()), e);
    }
  }

  /** Refuses a table that Rowan has imported into the same database, and has written past. */
  public static void rejectReplaced(Endpoint kine) throws CommandException {
    try {
      StoreSummary store = kine.findStore(List.of(Origin.BUCKET));
      if (store != null && isFromOwnDatabase(store) && store.revision() > revisionOf(kine)) {
        throw new CommandException(
            ("kine's table in %s is outdated, because Rowan has replaced kine there and has later"
                    + " writes. Specify the URL of a Rowan server in --from instead")
                .formatted(kine));
      }
    } catch (LogException e) {
      // kine also runs on databases, and next to tables, that Rowan refuses for its own store.
      LOG.debug("no readable store next to kine's table", e);
    }
  }

  private static boolean isFromOwnDatabase(StoreSummary store) {
    return store.meta().stream()
        .map(row -> Origin.decode(requireNonNull(row.blob())))
        .anyMatch(origin ->
            origin != null
                && origin.program() == Origin.Program.KINE
                && origin.location().isEmpty());
  }

  /**
   * Imports kine's keys, but fails if a kine server is still writing, because its writes after the
   * import would be lost.
   */
  private static RestoreReport readIdle(
      Endpoint from, Endpoint to, StoreConfig config, MemoryPool memory, Future<?> stopRequested)
      throws LogException, CommandException {
    long began = System.nanoTime();
    long first = revisionOf(from);
    var size = new ImportSize();
    boolean leases = scanForLeases(from, size::add);
    String shortage = size.shortage(config, memory);
    if (shortage != null) {
      throw new CommandException(shortage + ". Nothing was imported");
    }
    // Wait for kine to become idle before the import's transaction starts, because the wait is long
    // and the database may time out idle transactions.
    if (from instanceof Endpoint.Server && leases) {
      pause(IDLE_PERIOD_WITH_LEASES.minusNanos(System.nanoTime() - began), stopRequested);
      checkUnchanged(from, first);
    }
    return read(
        from,
        to,
        config.limits().requestBytesMax(),
        Progress.IGNORED,
        () -> {
          pause(IDLE_PERIOD.minusNanos(System.nanoTime() - began), stopRequested);
          checkUnchanged(from, first);
        });
  }

  private static void checkUnchanged(Endpoint kine, long revision)
      throws LogException, CommandException {
    if (revisionOf(kine) != revision) {
      throw new CommandException(
          "a kine server is still writing to "
              + kine
              + ": stop every kine server that uses it, and start Rowan again");
    }
  }

  /**
   * Passes each key to a visitor, and returns whether any of them is attached to a lease or is a
   * Kubernetes Lease object.
   */
  private static boolean scanForLeases(Endpoint kine, Consumer<LogRow> visitor)
      throws LogException {
    var found = new AtomicBoolean();
    try (KineTable table = kine.openKine()) {
      table.rows(row -> {
        visitor.accept(row);
        if (row.leaseId() != 0 || row.key().toStringUtf8().contains("/leases/")) {
          found.set(true);
        }
      });
    }
    return found.get();
  }

  /**
   * Returns whether kine's table has changed since the import. On a database server, another kine
   * server may still be writing to the table.
   */
  public static boolean stillWrites(Endpoint kine, RestoreReport imported) throws CommandException {
    try {
      if (kine instanceof Endpoint.Server) {
        pause(
            scanForLeases(kine, _ -> {}) ? IDLE_PERIOD_WITH_LEASES : IDLE_PERIOD,
            new CompletableFuture<>());
      }
      return revisionOf(kine) != imported.head().revision();
    } catch (LogException e) {
      return false; // The error is ignored because the import itself has already succeeded.
    }
  }

  private static void pause(Duration time, Future<?> stopRequested) throws CommandException {
    try {
      var _ = stopRequested.get(time.toNanos(), TimeUnit.NANOSECONDS);
      throw new CommandException("shutdown was requested");
    } catch (TimeoutException e) {
      LOG.trace("the wait has finished");
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandException("interrupted", e);
    }
  }

  /** A check that runs after all data has been written, just before the commit. */
  private interface LastCheck {
    void check() throws LogException, CommandException;
  }

  private static RestoreReport read(
      Endpoint from, Endpoint to, long requestBytesMax, Progress progress, LastCheck lastCheck)
      throws LogException, CommandException {
    if (revisionOf(from) < 1) {
      throw new CommandException("kine's table in " + from + " is empty");
    }
    // Open the target before kine's table. The import may have only two connections, and creating
    // the target's tables needs both.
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

  /** Copies kine's keys and leases into the target, and returns kine's revision. */
  private static long copy(Endpoint from, RestoreTarget target, Progress progress)
      throws LogException {
    var leases = new KineLeases();
    try (KineTable table = from.openKine()) {
      table.rows(row -> {
        target.add(leases.attach(row));
        progress.at(row.revision(), table.revision());
      });
      for (MetaRow lease : leases.rows()) {
        target.add(lease);
      }
      return table.revision();
    }
  }

  /**
   * Returns a record stating that the store was imported from kine's table. It contains the
   * revisions of the table and the store at the time of the import.
   */
  public static Origin origin(Endpoint from, long revision, long storeRevision) {
    String sourcePath =
        from instanceof Endpoint.Sqlite(Path file) ? file.toAbsolutePath().toString() : "";
    return new Origin(Origin.Program.KINE, revision, storeRevision, sourcePath);
  }
}
