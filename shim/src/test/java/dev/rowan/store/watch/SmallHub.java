package dev.rowan.store.watch;

import com.google.protobuf.ByteString;
import dev.rowan.api.access.ForwardedCredentials;
import dev.rowan.api.rpc.WatchService;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.PoolSize;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.net.grpc.CallTracers;
import dev.rowan.net.grpc.LocalChannel;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.telemetry.metrics.Metrics;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;

/** A {@link SmallStore} with a watch hub and the Watch service, for in-process clients. */
final class SmallHub implements AutoCloseable {
  private static final int MESSAGE_BYTES_MAX = 1 << 20;

  static final int EVENT_BYTES_MAX = 16 << 20;

  final SmallStore store;
  final WatchHub hub;

  /** If set, the next row query throws this exception and resets the field. */
  final AtomicReference<Throwable> failure = new AtomicReference<>();

  private final ValueCache values;
  private final ExecutorService readers = Executors.newFixedThreadPool(2);
  private final LocalChannel channel;

  SmallHub(Path directory, Duration progressInterval) throws Exception {
    store = new SmallStore(directory);
    var memory =
        new MemoryPool(new PoolSize(256 << 20, (1 << 18) + 2L * EVENT_BYTES_MAX * 8 / 5, 1 << 20));
    values = new ValueCache(failing(store.log), memory, Clock.SYSTEM);
    Identity identity = Identity.of(store.state.head().clusterId(), SmallStore.MEMBER, 2);
    hub =
        new WatchHub(
            new WatchedStore(identity, store.state.index(), values, new Metrics("test")),
            readers,
            progressInterval,
            SmallStore.host());
    hub.start();
    store.listen((view, changes) -> {
      changes.forEach(values::add);
      hub.committed(view, changes);
    });
    var everything =
        new WatchRequests.Access() {
          @Override
          public void whenPermissionsCurrent(LinearizableRead check) {
            check.run();
          }

          @Override
          public void whenProgressCurrent(LinearizableRead response) {
            response.run();
          }

          @Override
          public void require(ByteString key, ByteString rangeEnd) {}
        };
    var service =
        WatchService.of(call -> WatchRequests.open(hub, everything, MESSAGE_BYTES_MAX, call));
    channel =
        LocalChannel.open(
            List.of(service), MESSAGE_BYTES_MAX, CallTracers.none(), new ForwardedCredentials());
  }

  private RevisionLog failing(RevisionLog log) {
    return InterceptedLog.of((method, arguments) -> {
      Throwable thrown = method.getName().equals("rows") ? failure.getAndSet(null) : null;
      if (thrown != null) {
        throw thrown;
      }
      return method.invoke(log, arguments);
    });
  }

  /** Stops caching the values of new commits, so that they have to be read from the database. */
  void cacheNothing() {
    store.listen(hub::committed);
  }

  WatchClient client() {
    return new WatchClient(channel.channel());
  }

  @Override
  public void close() {
    hub.close();
    channel.close();
    store.close();
    readers.shutdownNow();
  }
}
