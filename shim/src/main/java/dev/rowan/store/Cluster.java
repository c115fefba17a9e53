package dev.rowan.store;

import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.store.host.Threads;
import dev.rowan.store.model.Leadership;
import dev.rowan.store.model.Term;
import dev.rowan.store.request.CommandQueue;
import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Coordinates this process with the other processes that serve the same store. {@link Store} calls
 * the first five methods once each, in declaration order. The remaining methods may be called from
 * any thread.
 */
public interface Cluster {
  /**
   * Joins the cluster. This is called before the log is read, so that the other processes don't
   * prune rows that this store needs. This method blocks.
   */
  void join(RevisionLog log) throws LogException;

  /**
   * Determines the role of this process. Called after the log has been read.
   *
   * @param position supplies the position up to which the store has read the log
   */
  Role role(long clusterId, Term term, LongSupplier position, Threads threads);

  /**
   * Connects the cluster to the sequencer before the sequencer starts, and starts the cluster's
   * periodic tasks.
   */
  void start(CommandQueue sequencer, Threads threads, Metrics metrics);

  /**
   * Notifies the other processes that this process will acknowledge no more writes. This is called
   * before the sequencer stops.
   */
  default CompletableFuture<?> deregister(CommandQueue sequencer) {
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Removes this process from the list of live instances, ignoring any failure. This method blocks.
   */
  void leave();

  /**
   * Returns how long compacted rows are retained before this process prunes them.
   *
   * @param clientIsWaiting whether a client is waiting for the rows to be pruned
   */
  Duration pruneDelay(boolean clientIsWaiting);

  /** Returns whether this process is responsible for deleting expired rows from the history. */
  boolean expiresHistory();

  /**
   * The role of this process in the cluster.
   *
   * @param elected whether an elected leader appends to the log on behalf of all processes.
   *     Otherwise each process appends its own writes
   */
  record Role(Identity identity, Leadership leadership, boolean elected) {}
}
