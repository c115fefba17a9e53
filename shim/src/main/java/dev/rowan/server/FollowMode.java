package dev.rowan.server;

import dev.rowan.base.etcd.StartException;
import dev.rowan.follow.Follower;
import dev.rowan.follow.copy.FirstCopy;
import dev.rowan.follow.source.FollowConfig;
import dev.rowan.proto.rowanpb.FollowState;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Store;
import dev.rowan.support.Parts;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The mode of a server that mirrors another store into a local file or a shared database, or that
 * has taken over from its source.
 */
final class FollowMode implements Mode {
  private final ServerConfig config;
  private final FollowConfig source;
  private final DatabaseMode database;
  private @Nullable Follower follower;

  FollowMode(ServerConfig config, FollowConfig source, Supplier<List<String>> clientUrls) {
    this.config = config;
    this.source = source;
    this.database = new DatabaseMode(config, clientUrls);
  }

  @Override
  public Store open(Opening opening) throws StartException {
    try (var first = new FirstCopy(source, config.store(), opening.stopAsked())) {
      opening
          .host()
          .metrics()
          .register()
          .gauge(
              "The completed fraction of the initial copy.",
              first::done,
              "rowan_follow_copy_ratio");
      Store store = database.open(opening, first::attempt);
      try {
        Duration timeout = config.timing().requestTimeout();
        follower = Follower.of(store, source, config.endpoint(), first, timeout, opening.host());
        return store;
      } catch (StartException | RuntimeException e) {
        store.close();
        throw e;
      }
    }
  }

  private Follower follower() {
    return Objects.requireNonNull(follower);
  }

  @Override
  public void start(Parts parts) {
    parts.add(follower()).start();
  }

  @Override
  public BindableService clusterService(Store store) {
    return database.clusterService(store);
  }

  @Override
  public BindableService takeoverService() {
    return follower().service();
  }

  @Override
  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    return follower().guard(service);
  }

  @Override
  public FollowState followState() {
    return follower().state();
  }
}
