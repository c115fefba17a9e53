package dev.rowan.server;

import dev.rowan.base.etcd.StartException;
import dev.rowan.features.mirror.Mirror;
import dev.rowan.features.mirror.copy.InitialCopy;
import dev.rowan.features.mirror.source.MirrorConfig;
import dev.rowan.proto.rowanpb.FollowState;
import dev.rowan.proto.rowanpb.MemberStatus;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Store;
import dev.rowan.support.CloseStack;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The mode of a server that mirrors another store into a local file or a shared database, or that
 * has taken over from its source.
 */
final class MirrorMode implements Mode {
  private final ServerConfig config;
  private final MirrorConfig source;
  private final DatabaseMode database;
  private @Nullable Mirror mirror;

  MirrorMode(ServerConfig config, MirrorConfig source, Supplier<List<String>> clientUrls) {
    this.config = config;
    this.source = source;
    this.database = new DatabaseMode(config, clientUrls);
  }

  @Override
  public Store open(StartContext opening) throws StartException {
    try (var first = new InitialCopy(source, config.store(), opening.stopRequested())) {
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
        mirror = Mirror.of(store, source, config.endpoint(), first, timeout, opening.host());
        return store;
      } catch (StartException | RuntimeException e) {
        store.close();
        throw e;
      }
    }
  }

  private Mirror mirror() {
    return Objects.requireNonNull(mirror);
  }

  @Override
  public void start(CloseStack parts) {
    parts.add(mirror()).start();
  }

  @Override
  public ServerStatus.Mode kind() {
    return database.kind();
  }

  @Override
  public CompletableFuture<List<MemberStatus>> memberStatuses(Store store) {
    return database.memberStatuses(store);
  }

  @Override
  public BindableService clusterService(Store store) {
    return database.clusterService(store);
  }

  @Override
  public BindableService takeoverService() {
    return mirror().service();
  }

  @Override
  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    return mirror().guard(service);
  }

  @Override
  public FollowState followState() {
    return mirror().state();
  }
}
