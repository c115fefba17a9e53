package dev.rowan.features.quorum;

import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.features.quorum.members.QuorumMembers;
import dev.rowan.store.Cluster;
import dev.rowan.store.host.Threads;
import dev.rowan.store.model.Term;
import dev.rowan.store.request.CommandQueue;
import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Cluster} of a store that is replicated by a quorum. Each member has its own copy of
 * the store, and only the leader appends.
 */
public final class QuorumCluster implements Cluster {
  private final Quorum quorum;
  private final Supplier<List<String>> clientUrls;
  private final Duration requestTimeout;
  private @Nullable QuorumMembers members;
  private @Nullable Identity identity;

  /**
   * Creates the cluster for this member's store.
   *
   * @param clientUrls supplies this member's client URLs; polled periodically because they may
   *     change
   */
  public QuorumCluster(Quorum quorum, Supplier<List<String>> clientUrls, Duration requestTimeout) {
    this.quorum = quorum;
    this.clientUrls = clientUrls;
    this.requestTimeout = requestTimeout;
  }

  /** Returns the members. Available only after the store is loaded. */
  public QuorumMembers members() {
    return Objects.requireNonNull(members);
  }

  /** Does nothing, because {@link Quorum#open} has already joined the quorum. */
  @Override
  public void join(RevisionLog log) {}

  @Override
  public Role role(long clusterId, Term term, LongSupplier position, Threads threads) {
    members = quorum.members(clientUrls, requestTimeout, threads.timer);
    identity = members.identity(clusterId, term);
    return new Role(identity, members.leadership(), true);
  }

  @Override
  public void start(CommandQueue sequencer, Threads threads, Metrics metrics) {
    quorum.bind(metrics);
    quorum.serve(sequencer, Objects.requireNonNull(identity), requestTimeout);
    members().start(threads::every);
  }

  /** Does nothing, because a stopped member is still part of the cluster. */
  @Override
  public void leave() {}

  @Override
  public Duration pruneDelay(boolean awaited) {
    return Duration.ZERO;
  }

  @Override
  public boolean expiresHistory() {
    return true;
  }

  /** See {@link Quorum#handOver}. */
  public void handOver() throws InterruptedException {
    quorum.handOver();
  }
}
