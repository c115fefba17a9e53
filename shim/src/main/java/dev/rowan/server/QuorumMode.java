package dev.rowan.server;

import dev.rowan.api.access.LeaderlessGate;
import dev.rowan.api.http.StartPages;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.quorum.Quorum;
import dev.rowan.features.quorum.QuorumCluster;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.features.quorum.members.QuorumMembers;
import dev.rowan.proto.rowanpb.MemberStatus;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.start.Startup;
import dev.rowan.store.Store;
import dev.rowan.store.host.Host;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The mode of a server that is a member of a quorum. */
final class QuorumMode implements Mode {
  private final ServerConfig config;
  private final QuorumConfig member;
  private final Supplier<List<String>> clientUrls;
  private final Runnable removed;
  private @Nullable QuorumCluster cluster;

  /**
   * @param removed runs if this member is removed from the quorum
   */
  QuorumMode(
      ServerConfig config,
      QuorumConfig member,
      Supplier<List<String>> clientUrls,
      Runnable removed) {
    this.config = config;
    this.member = member;
    this.clientUrls = clientUrls;
    this.removed = removed;
  }

  @Override
  public Store open(StartContext opening) throws StartException {
    // The cast is safe because option validation allows a quorum only with a SQLite file.
    Startup startup = opening.startup(member);
    return startup.run(store -> join(opening, (Endpoint.Sqlite) store, startup), null);
  }

  @Override
  public boolean isForced() {
    return member.start() == QuorumConfig.Start.FORCE_NEW;
  }

  private Store join(StartContext opening, Endpoint.Sqlite store, Startup startup)
      throws LogException, StartException {
    opening.pages().reached(StartPages.Stage.MEMBERS);
    Quorum quorum;
    try {
      quorum =
          Quorum.open(
              member,
              store.file(),
              startup::mayCreateQuorum,
              opening.host().clock(),
              opening.stopRequested());
    } catch (LogException.Corrupt e) {
      throw Quorum.damaged(member, e);
    }
    quorum.whenStopped(removed, opening.host().failed());
    cluster = new QuorumCluster(quorum, clientUrls, config.timing().requestTimeout());
    return opening.loadStore(quorum.log(), cluster);
  }

  private QuorumMembers members() {
    return Objects.requireNonNull(cluster).members();
  }

  @Override
  public ServerStatus.Mode kind() {
    return ServerStatus.Mode.QUORUM;
  }

  @Override
  public CompletableFuture<List<MemberStatus>> memberStatuses(Store store) {
    return members().probe();
  }

  @Override
  public BindableService clusterService(Store store) {
    return members().clusterService(store.identity(), store::whenCurrent);
  }

  @Override
  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    return members().guard(service);
  }

  @Override
  public LeaderlessGate survivorGate(Store store, Host host) {
    return new LeaderlessGate(
        store::whenCurrent,
        members()::leaderless,
        config.timing().electionTimeout(),
        store.scheduler()::after,
        host.loop());
  }

  @Override
  public CompletableFuture<Void> announced() {
    return members().published();
  }

  @Override
  public void handOver() throws InterruptedException {
    Objects.requireNonNull(cluster).handOver();
  }
}
