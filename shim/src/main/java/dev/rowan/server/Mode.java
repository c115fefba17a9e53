package dev.rowan.server;

import dev.rowan.api.access.LeaderlessGate;
import dev.rowan.base.etcd.StartException;
import dev.rowan.features.mirror.takeover.TakeoverService;
import dev.rowan.proto.rowanpb.FollowState;
import dev.rowan.proto.rowanpb.MemberStatus;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.store.Store;
import dev.rowan.store.host.Host;
import dev.rowan.support.CloseStack;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Determines how a server opens its store and shares it with other processes. {@link Server}
 * chooses a mode and calls {@link #open} before any other method.
 */
interface Mode {
  /**
   * Opens the store without starting it. May block while waiting for the database or for other
   * members.
   */
  Store open(StartContext opening) throws StartException;

  /**
   * Starts the mode's background work after the store has started. Anything added to {@code parts}
   * is closed before the store.
   */
  default void start(CloseStack parts) {}

  /**
   * Returns whether this server was started with --force-new-cluster. If so, any writes that had
   * not been replicated to this server are lost.
   */
  default boolean isForced() {
    return false;
  }

  /** Creates the service that {@code rowan switch} calls. */
  default BindableService takeoverService() {
    return TakeoverService.absent();
  }

  /** Returns the state of the mirror, or null without {@code --follow}. Thread-safe. */
  default @Nullable FollowState followState() {
    return null;
  }

  /** Returns how the store is shared with other processes. */
  ServerStatus.Mode kind();

  /** Lists the members or the running instances. Thread-safe, and never blocks. */
  CompletableFuture<List<MemberStatus>> memberStatuses(Store store);

  /** Creates etcd's Cluster service. */
  BindableService clusterService(Store store);

  /** Wraps a service so that it rejects the calls that must not be served in this mode. */
  default ServerServiceDefinition guard(ServerServiceDefinition service) {
    return service;
  }

  /**
   * Returns the gate that lets calls such as Snapshot use the local copy of the store while the
   * quorum has no leader. Returns null if this process has no local copy.
   */
  default @Nullable LeaderlessGate survivorGate(Store store, Host host) {
    return null;
  }

  /** Returns a future that completes once the other members regard this server as started. */
  default CompletableFuture<Void> announced() {
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Runs as the first step of shutdown, so that other servers can handle the calls that are still
   * in flight.
   */
  default void handOver() throws InterruptedException {}
}
