package dev.rowan.server;

import dev.rowan.api.http.StartPages.Stage;
import dev.rowan.api.rpc.ClusterService;
import dev.rowan.backup.continuous.BackupConfig;
import dev.rowan.backup.continuous.EmptyStoreRestore;
import dev.rowan.backup.transfer.EtcdRestore;
import dev.rowan.backup.transfer.KineImport;
import dev.rowan.backup.transfer.KineImport.Takeover;
import dev.rowan.backup.transfer.Predecessor;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.quorum.SeededMember;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.InstanceCluster;
import dev.rowan.store.Store;
import dev.rowan.store.host.Readers;
import dev.rowan.telemetry.logging.OutageLog;
import io.grpc.BindableService;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server over a file or a shared database. Waits for a database server that can't be reached,
 * without a limit: if the process ended instead, systemd or Kubernetes would only start it again,
 * later each time. Errors that need a person, such as a wrong password, end the start.
 */
final class DatabaseMode implements Mode {
  private static final Logger log = LoggerFactory.getLogger(DatabaseMode.class);

  /** Pause between two attempts to reach the database server. */
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  /** The position of a log without data, and that of a log with one import. */
  private static final long FRESH_POSITION = 1;

  private static final long IMPORTED_POSITION = 2;

  private final ServerConfig config;
  final InstanceCluster cluster;

  DatabaseMode(ServerConfig config, Supplier<List<String>> clientUrls) {
    this.config = config;
    ServerConfig.Addresses addresses = config.addresses();
    List<URI> urls = addresses.advertise().isEmpty() ? addresses.listen() : addresses.advertise();
    cluster = new InstanceCluster(config.name(), urls.toString(), clientUrls);
  }

  @Override
  public BindableService clusterService(Store store) {
    Readers readers =
        store.threads().readsOn(store.threads().readers, config.timing().requestTimeout());
    return new ClusterService(store, cluster, readers, config.addresses().peers());
  }

  /** Fills an empty store, which nobody has open. */
  interface Filler {
    void fill(Endpoint endpoint) throws LogException, StartException;
  }

  @Override
  public Store open(Opening opening) throws LogException, StartException {
    BackupConfig backup = config.backup();
    return open(
        opening,
        backup != null && config.isOn(Flag.RESTORE_IF_EMPTY)
            ? endpoint -> restore(opening, backup, endpoint)
            : null);
  }

  /**
   * Opens the store.
   *
   * @param filler null if an empty store begins empty
   */
  Store open(Opening opening, @Nullable Filler filler) throws LogException, StartException {
    if (!config.isOn(Flag.BEGIN_EMPTY)) {
      EtcdRestore.complete(config.endpoint());
    }
    if (config.endpoint() instanceof Endpoint.Sqlite) {
      return attempt(opening, filler);
    }
    OutageLog outage = new OutageLog("start", System::nanoTime);
    while (true) {
      opening.pages().reached(Stage.DATABASE);
      try {
        Store loaded = attempt(opening, filler);
        outage.over();
        return loaded;
      } catch (LogException e) {
        if (opening.stopAsked().isDone() || !Outages.mayPass(e)) {
          throw e;
        }
        outage.failed(e);
      }
      pause(opening, "database");
    }
  }

  private Store attempt(Opening opening, @Nullable Filler filler)
      throws LogException, StartException {
    Endpoint kine = config.kine().endpoint();
    boolean replacesKine = config.kine().replaced();
    Endpoint endpoint =
        replacesKine ? Predecessor.storeInPlaceOf(kine, config.endpoint()) : config.endpoint();
    if (config.store().history() != null && endpoint instanceof Endpoint.Server server) {
      server.checkNamesWithHistory();
    }
    RevisionLog opened = openLog(endpoint);
    try {
      if (filler != null && opened.head().isFresh()) {
        opened.close();
        filler.fill(endpoint);
        opened = openLog(endpoint);
      }
      checkNotSeeded(opened, endpoint);
      if (opened.head().isFresh() && !config.isOn(Flag.BEGIN_EMPTY)) {
        if (replacesKine && kine.kineRevision() > 0) {
          // An import needs the log for itself.
          opened.close();
          Takeover takeover = KineImport.takeOver(kine, endpoint);
          opened = openLog(endpoint);
          checkFilled(takeover, opened);
        } else {
          Predecessor.check(endpoint);
          checkKine(kine);
        }
      }
    } catch (LogException | StartException e) {
      opened.close();
      throw e;
    }
    return opening.read(opened, cluster, List.of());
  }

  /**
   * An import may fail because another instance was first. The log is then beyond this instance's
   * own position.
   */
  private static void checkFilled(Takeover takeover, RevisionLog opened)
      throws LogException, StartException {
    switch (takeover) {
      case Takeover.Imported _ -> {}
      case Takeover.DatabaseFailed(String message, LogException cause) -> {
        if (opened.head().position() > FRESH_POSITION) {
          return;
        }
        if (Outages.mayPass(cause)) {
          throw cause;
        }
        throw new StartException(message, cause);
      }
      case Takeover.Rejected(String message) -> {
        if (opened.head().position() <= IMPORTED_POSITION) {
          throw new StartException(message);
        }
      }
    }
  }

  /** Waits for a bucket that doesn't answer: an empty store would look like a deleted cluster. */
  private void restore(Opening opening, BackupConfig backup, Endpoint endpoint)
      throws LogException, StartException {
    opening.pages().reached(Stage.RESTORING);
    var restore = new EmptyStoreRestore(backup, opening.stopAsked()::isDone);
    while (!restore.attempt(endpoint)) {
      pause(opening, "archive");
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

  private RevisionLog openLog(Endpoint endpoint) throws LogException, StartException {
    try {
      return endpoint.open(config.isOn(Flag.UNSAFE_NO_FSYNC));
    } catch (LogException.Corrupt e) {
      if (endpoint instanceof Endpoint.Sqlite) {
        Predecessor.checkNotKines(config.endpoint(), e);
      }
      throw e;
    }
  }

  static void pause(Opening opening, String awaited) throws StartException {
    try {
      opening.stopAsked().get(RETRY_AFTER.toNanos(), TimeUnit.NANOSECONDS);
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
