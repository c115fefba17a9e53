package dev.rowan.server;

import dev.rowan.api.access.SurvivorGate;
import dev.rowan.base.etcd.StartException;
import dev.rowan.follow.takeover.TakeoverService;
import dev.rowan.proto.rowanpb.FollowState;
import dev.rowan.store.Store;
import dev.rowan.store.host.Host;
import dev.rowan.support.Parts;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * How a server gets its store and shares it with other processes. {@link Server} chooses one, and
 * calls {@link #open} first.
 */
interface Mode {
  /** Opens the store, which is not started yet. May wait for a database or for other members. */
  Store open(Opening opening) throws StartException;

  /** Starts the mode's own work, after the store has started. The parts close before the store. */
  default void start(Parts parts) {}

  /** Whether this server continues a quorum alone, without the writes that it has missed. */
  default boolean isForced() {
    return false;
  }

  /** Makes the service behind {@code rowan switch}. */
  default BindableService takeoverService() {
    return TakeoverService.absent();
  }

  /** Null without {@code --follow}. Any thread. */
  default @Nullable FollowState followState() {
    return null;
  }

  /** Makes etcd's Cluster service. */
  BindableService clusterService(Store store);

  /** Adds this mode's rejections to a service. */
  default ServerServiceDefinition guard(ServerServiceDefinition service) {
    return service;
  }

  /** Null if this process has no copy of its own that could outlive the others. */
  default @Nullable SurvivorGate survivorGate(Store store, Host host) {
    return null;
  }

  /** Completed once the others count this server as started. */
  default CompletableFuture<Void> announced() {
    return CompletableFuture.completedFuture(null);
  }

  /** Runs first at a stop, so that others take over the calls that still run. */
  default void handOver() throws InterruptedException {}
}
