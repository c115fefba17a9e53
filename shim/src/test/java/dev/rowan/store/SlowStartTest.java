package dev.rowan.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that startup time doesn't count towards a lease's TTL, because clients cannot renew leases
 * during startup (L-8).
 */
class SlowStartTest {
  private static final long TTL_SECONDS = 600;

  @TempDir Path directory;
  private final AtomicLong nanos = new AtomicLong();
  private final Host host = SmallStore.host().withClock(nanos::get);

  private RevisionLog log() throws LogException {
    return Endpoint.parse("", directory).open(true);
  }

  private static long secondsLeft(Store store) {
    var request = LeaseTimeToLiveRequest.newBuilder().setID(7).build();
    return SmallStore.await(store.submit(new Command.LeaseTimeToLive(request))).getTTL();
  }

  @Test
  void leaseTtlIsResetAtStartupAndAgainWhenServingBegins() throws Exception {
    try (Store store = Store.open(log(), StoreConfig.DEFAULTS, SmallStore.host())) {
      var request = LeaseGrantRequest.newBuilder().setID(7).setTTL(TTL_SECONDS).build();
      var _ = SmallStore.await(store.submit(new Command.LeaseGrant(request)));
    }
    var cluster = new InstanceCluster("default", "", List::of);
    try (Store store = Store.load(log(), StoreConfig.DEFAULTS, host, cluster)) {
      nanos.addAndGet(TimeUnit.SECONDS.toNanos(TTL_SECONDS / 2));
      store.start();
      assertThat(secondsLeft(store)).isGreaterThanOrEqualTo(TTL_SECONDS);

      nanos.addAndGet(TimeUnit.SECONDS.toNanos(5));
      store.beginServing();
      await().until(() -> secondsLeft(store) >= TTL_SECONDS);
    }
  }
}
