package dev.rowan.server;

import dev.rowan.api.http.StartPages;
import dev.rowan.api.http.StartPages.Stage;
import dev.rowan.backup.continuous.BackupConfig;
import dev.rowan.backup.continuous.EmptyStoreRestore;
import dev.rowan.backup.transfer.NewerSource;
import dev.rowan.backup.transfer.Predecessor;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.quorum.SeededMember;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Cluster;
import dev.rowan.store.Store;
import dev.rowan.store.commit.OutageLog;
import dev.rowan.store.host.Host;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a log and reads it. Waits for a database server that can't be reached, without a limit: if
 * the process ended instead, systemd or Kubernetes would only start it again, later each time.
 * Errors that need a person, such as a wrong password, end the start. Used by one thread.
 */
final class Opening {
  private static final Logger log = LoggerFactory.getLogger(Opening.class);

  /** Pause between two attempts to reach the database server. */
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  /** The position of a log without data, and that of a log with one import. */
  private static final long FRESH_POSITION = 1;

  private static final long IMPORTED_POSITION = 2;

  private final ServerConfig config;
  private final Host host;
  private final Cluster cluster;
  private final StartPages pages;
  private final CompletableFuture<Void> stopAsked;

  /** The log that is being read. */
  private volatile @Nullable RevisionLog current;

  /**
   * Opens the log that the options name.
   *
   * @param pages show what the start waits for
   * @param stopAsked completed when the process is to stop
   */
  Opening(
      ServerConfig config,
      Host host,
      Cluster cluster,
      StartPages pages,
      CompletableFuture<Void> stopAsked) {
    this.config = config;
    this.host = host;
    this.cluster = cluster;
    this.pages = pages;
    this.stopAsked = stopAsked;
    var _ = stopAsked.thenRun(this::abort);
  }

  private void abort() {
    RevisionLog log = current;
    if (log != null) {
      log.interrupt();
    }
  }

  /** Opens the endpoint's log and reads it. */
  Store open() throws LogException, StartException {
    if (config.endpoint() instanceof Endpoint.Sqlite) {
      return attempt();
    }
    OutageLog outage = new OutageLog("start", System::nanoTime);
    while (true) {
      pages.reached(Stage.DATABASE);
      try {
        Store loaded = attempt();
        outage.over();
        return loaded;
      } catch (LogException e) {
        if (stopAsked.isDone() || !Outages.mayPass(e)) {
          throw e;
        }
        outage.failed(e);
      }
      pause("database");
    }
  }

  private Store attempt() throws LogException, StartException {
    Endpoint kine = config.kine().endpoint();
    boolean replacesKine = config.kine().replaced();
    Endpoint endpoint =
        replacesKine ? Predecessor.storeInPlaceOf(kine, config.endpoint()) : config.endpoint();
    if (config.store().history() != null && endpoint instanceof Endpoint.Server server) {
      server.checkNamesWithHistory();
    }
    RevisionLog opened = openLog(endpoint);
    try {
      BackupConfig backup = config.backup();
      if (backup != null && config.isOn(Flag.RESTORE_IF_EMPTY) && opened.head().isFresh()) {
        // A restore needs the log for itself.
        opened.close();
        restore(backup, endpoint);
        opened = openLog(endpoint);
      }
      checkNotSeeded(opened, endpoint);
      if (opened.head().isFresh() && !config.isOn(Flag.BEGIN_EMPTY)) {
        if (replacesKine && kine.kineRevision() > 0) {
          // An import needs the log for itself.
          opened.close();
          StartException failure = Predecessor.takeOver(kine, endpoint);
          opened = openLog(endpoint);
          if (failure != null && !isInUse(opened.head(), failure)) {
            LogException cause = databaseFailure(failure);
            if (cause != null && Outages.mayPass(cause)) {
              throw cause;
            }
            throw failure;
          }
        } else {
          Predecessor.check(endpoint);
          checkKine(kine);
        }
      }
    } catch (LogException | StartException e) {
      opened.close();
      throw e;
    }
    return read(opened);
  }

  /** Waits for a bucket that doesn't answer: an empty store would look like a deleted cluster. */
  private void restore(BackupConfig backup, Endpoint endpoint) throws LogException, StartException {
    pages.reached(Stage.RESTORING);
    var restore = new EmptyStoreRestore(backup, stopAsked::isDone);
    while (!restore.attempt(endpoint)) {
      pause("archive");
    }
  }

  /** Each member of a quorum would serve a store of its own. */
  private static void checkNotSeeded(RevisionLog opened, Endpoint endpoint)
      throws LogException, StartException {
    if (opened.mayBeBehind() && SeededMember.isJustFilled(opened.head())) {
      throw new StartException(
          endpoint
              + " was restored for a member of a quorum, but its directory doesn't name the members."
              + " Start it once with the --name, --initial-cluster and --initial-cluster-token of"
              + " the restore");
    }
  }

  /** With the same flags, kine may use another database than Rowan. */
  private void checkKine(Endpoint kine) throws LogException, StartException {
    if (kine.equals(config.endpoint()) || config.kine().replaced()) {
      return;
    }
    try {
      Predecessor.checkKine(kine, config.endpoint());
    } catch (LogException e) {
      if (Outages.mayPass(e)) {
        throw e;
      }
      log.atDebug().setCause(e).log("a database in which kine's data may be cannot be read");
    }
  }

  /**
   * Whether another instance has filled the log after an import here failed. Without an error of
   * the database, the import wrote everything but then found something else in the log: that is
   * right only if another instance has written since.
   */
  private static boolean isInUse(Head head, StartException failure) {
    return head.position()
        > (databaseFailure(failure) != null ? FRESH_POSITION : IMPORTED_POSITION);
  }

  private static @Nullable LogException databaseFailure(StartException failure) {
    Throwable command = failure.getCause();
    return command != null && command.getCause() instanceof LogException cause ? cause : null;
  }

  private RevisionLog openLog(Endpoint endpoint) throws LogException, StartException {
    try {
      return endpoint.open(config.isOn(Flag.UNSAFE_NO_FSYNC));
    } catch (LogException.Corrupt e) {
      if (endpoint instanceof Endpoint.Sqlite) {
        explain(e);
      }
      throw e;
    }
  }

  /** A file that isn't Rowan's may be kine's. */
  private void explain(LogException.Corrupt e) throws StartException {
    try {
      Predecessor.checkKine(config.endpoint(), config.endpoint());
    } catch (LogException notKines) {
      e.addSuppressed(notKines);
    }
  }

  /**
   * Reads an open log, and closes it if that fails. A request to stop aborts the read.
   *
   * @return a store that is not started yet
   * @throws StartException if the store is an old copy of an etcd's or a kine's data
   */
  Store read(RevisionLog opened) throws LogException, StartException {
    pages.reached(Stage.LOADING);
    current = opened;
    if (stopAsked.isDone()) {
      abort();
    }
    Store store;
    try {
      store = Store.load(opened, config.store(), host, cluster);
    } finally {
      current = null;
    }
    try {
      if (!config.isOn(Flag.IGNORE_NEWER_SOURCE)) {
        if (!config.isOn(Flag.BEGIN_EMPTY)) {
          NewerSource.checkNotRestored(store.state(), config.endpoint(), config.quorum());
        }
        NewerSource.check(
            store.state(), config.endpoint(), config.kine().endpoint(), config.quorum());
      }
      return store;
    } catch (StartException | RuntimeException e) {
      store.close();
      throw e;
    }
  }

  private void pause(String awaited) throws StartException {
    try {
      stopAsked.get(RETRY_AFTER.toNanos(), TimeUnit.NANOSECONDS);
      throw new StartException("asked to stop while waiting for the " + awaited);
    } catch (TimeoutException e) {
      log.trace("the pause is over");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("interrupted while waiting for the " + awaited, e);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }
}
