package dev.rowan.server;

import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.start.LastServed;
import dev.rowan.server.start.LastServedWriter;
import dev.rowan.store.LostWrites;
import dev.rowan.store.Store;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import dev.rowan.store.model.FailoverConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A server that uses a {@link SimulatedDatabase} and is restarted by a simulated supervisor
 * whenever it exits.
 */
final class SupervisedServer implements AutoCloseable {
  private final SimulatedDatabase database;
  private final ServerConfig config;
  private final StoreConfig storeConfig;
  private final boolean recovers;

  /**
   * The path of the file that records the last served revision, or null to simulate a host without
   * a writable directory.
   */
  private final @Nullable Path record;

  private SimulatedDatabase.Log log;
  private @Nullable CompletableFuture<Running> process;
  private volatile @Nullable Throwable failure;

  private record Running(LocalStore local, @Nullable LastServedWriter writer) {}

  /**
   * @param recovers false to run without any protection against lost writes, like version 0.1
   */
  SupervisedServer(
      SimulatedDatabase database,
      ServerConfig config,
      FailoverConfig failover,
      @Nullable Path record,
      boolean recovers) {
    this.database = database;
    this.config = config;
    this.storeConfig = config.store().with(failover);
    this.record = record;
    this.recovers = recovers;
    log = database.new Log();
  }

  SimulatedDatabase.Log log() {
    return log;
  }

  boolean keepsRecord() {
    return record != null;
  }

  /**
   * Starts the server unless it is running. Fails the test if the server exited for any reason
   * other than a kill or an outage.
   */
  void supervise() {
    if (process != null && (log.killed || failure != null || process.isCompletedExceptionally())) {
      Throwable cause = process.isCompletedExceptionally() ? process.exceptionNow() : failure;
      if (recovers && !log.killed && !(cause instanceof LogException.Unavailable)) {
        throw new AssertionError("a server has failed", cause);
      }
      kill();
    }
    if (process == null) {
      SimulatedDatabase.Log own = log;
      CompletableFuture<Running> started = new CompletableFuture<>();
      process = started;
      Thread.ofPlatform()
          .start(() -> {
            try {
              started.complete(start(own));
            } catch (Exception | AssertionError e) {
              started.completeExceptionally(e);
            }
          });
    }
  }

  private Running start(SimulatedDatabase.Log own) throws Exception {
    var mode = new DatabaseMode(config, List::of);
    Host host = Host.of(MemoryPool.ofProcess(), e -> failure = own.killed ? failure : e);
    Store store =
        Store.load(recovers ? own : withoutRecovery(own), storeConfig, host, mode.cluster);
    LostWrites lostWrites = store.lostWrites();
    LastServedWriter writer = null;
    try {
      LastServed last = record == null ? null : LastServed.read(record);
      if (lostWrites != null) {
        lostWrites.recover(
            last == null ? null : last.knownStateFor(config.endpoint(), store.head(), record));
        writer =
            record == null
                ? null
                : new LastServedWriter(store, lostWrites, config.endpoint(), record, Clock.SYSTEM);
      }
    } catch (LogException e) {
      store.close();
      throw e;
    }
    return new Running(LocalStore.serve(store, mode, config, host), writer);
  }

  private static RevisionLog withoutRecovery(SharedLog log) {
    return InterceptedLog.shared((method, arguments) -> method.invoke(log, arguments));
  }

  /** Returns the server's store, or null if the server hasn't finished starting or has exited. */
  @Nullable LocalStore serving() {
    return process != null
            && process.state() == Future.State.SUCCESS
            && !log.killed
            && failure == null
        ? process.resultNow().local
        : null;
  }

  /**
   * Kills the process, so that it makes no final write to the database or to its record of the last
   * served revision.
   */
  void kill() {
    log.killed = true;
    terminate(false);
  }

  void stop() {
    terminate(true);
  }

  private void terminate(boolean graceful) {
    Running running = process == null ? null : process.exceptionally(_ -> null).join();
    if (running != null) {
      running.local.local().close();
      if (graceful && running.writer != null) {
        running.writer.close();
      }
      running.local.store().close();
    }
    SimulatedDatabase.Log next = database.new Log();
    next.misrouted = log.misrouted;
    log.killed = true;
    log = next;
    process = null;
    failure = null;
  }

  @Override
  public void close() {
    kill();
  }

  @Override
  public String toString() {
    LocalStore running = serving();
    return running == null ? "not serving" : running.store().head().toString();
  }
}
