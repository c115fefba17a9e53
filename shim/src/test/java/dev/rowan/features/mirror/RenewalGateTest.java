package dev.rowan.features.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.etcd.Replies;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.mirror.copy.InitialCopy;
import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.Store;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.model.MirrorRows;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests lease renewals at an instance of a mirror that is still reading another one's commit. */
class RenewalGateTest {
  private static final long LEASE = 7;
  private static final long TTL_SECONDS = 600;

  @TempDir Path directory;
  private final CompletableFuture<Void> mayCatchUp = new CompletableFuture<>();
  private final AtomicInteger queries = new AtomicInteger();
  private final Object databaseLock = new Object();
  private volatile boolean lagging;
  private volatile boolean queriesFail;
  private InProcessServer etcd;
  private DatabaseLog database;
  private MirrorTiming timing;
  private Mirror mirror;
  private InProcessServer instance;

  @BeforeEach
  void start() throws Exception {
    etcd = InProcessServer.owner(Endpoint.parse("", directory.resolve("etcd")), SmallStore.host());
    Endpoint endpoint = Endpoint.parse("", directory.resolve("mirror"));
    List<URI> urls = List.of(SimulatedTakeover.url(0));
    Host host = SmallStore.host();
    timing = MirrorTiming.of(host.clock(), Duration.ofSeconds(30));
    try (var first =
        new InitialCopy(
            urls, etcd::connectAsSource, InProcessServer.CONFIG, new CompletableFuture<>())) {
      assertThat(first.attempt(endpoint)).isTrue();
      database = endpoint.open(true);
      Store store = InProcessServer.load(InterceptedLog.shared(this::call), host);
      var source = new Source(urls, etcd::connectAsSource, timing.answerMax());
      mirror = new Mirror(store, source, first, directory, timing, host);
      store.start();
      mirror.start();
      instance = new InProcessServer(store, directory, mirror.service());
    }
    var _ =
        LeaseGrpc.newBlockingStub(instance.client)
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(TTL_SECONDS).build());
  }

  @AfterEach
  void stop() {
    mayCatchUp.complete(null);
    mirror.close();
    instance.close();
    etcd.close();
  }

  @Test
  void renewalSucceedsBeforeInstanceHasCaughtUp() throws Exception {
    commitElsewhere(instance.store.ownership());

    assertThat(renew().get().getTTL()).isEqualTo(TTL_SECONDS);
    assertThat(instance.store.head().position()).isLessThan(database.head().position());
  }

  @Test
  void expiredLeaseDoesNotDelayOtherRenewalsOnItsStream() throws Exception {
    commitElsewhere(instance.store.ownership());
    var _ = KVGrpc.newBlockingStub(etcd.client).put(SmallStore.request("uncopied", "").build());

    var ttls = new CopyOnWriteArrayList<Long>();
    var stream =
        LeaseGrpc.newStub(instance.client)
            .leaseKeepAlive(Replies.of(response -> ttls.add(response.getTTL()), _ -> {}));
    stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(LEASE + 1).build());
    stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(LEASE).build());

    await().untilAsserted(() -> assertThat(ttls).containsExactly(0L, TTL_SECONDS));
    assertThat(instance.store.head().revision()).isLessThan(etcd.store.head().revision());
  }

  @Test
  void renewalsAreConfirmedPromptlyOnceLagIsDetected() throws Exception {
    var gate = new RenewalGate(new LocalCopy(instance.store, timing), timing);
    commitElsewhere(instance.store.ownership());
    CompletableFuture<Ownership> first = gate.ownership();
    Duration normal = gate.step();
    assertThat(first).isNotDone();
    var _ = gate.step();
    assertThat(first).isCompleted();

    CompletableFuture<Ownership> next = gate.ownership();
    assertThat(gate.step()).isLessThan(normal);
    assertThat(next).isCompleted();

    mayCatchUp.complete(null);
    await().until(() -> gate.step().equals(normal));
  }

  @Test
  void renewalWaitsIfAnotherInstanceHasTakenOver() throws Exception {
    commitElsewhere(
        instance.store.ownership().toBuilder()
            .setPhase(Ownership.Phase.OWN)
            .setTakeovers(1)
            .build());

    assertRenewalWaitsUntilCaughtUp();
  }

  @Test
  void renewalWaitsIfOwnershipCannotBeRead() throws Exception {
    queriesFail = true;
    commitElsewhere(instance.store.ownership());

    assertRenewalWaitsUntilCaughtUp();
  }

  private void assertRenewalWaitsUntilCaughtUp() throws Exception {
    CompletableFuture<LeaseKeepAliveResponse> renewal = renew();
    await().until(() -> queries.get() >= 3 || renewal.isDone());
    assertThat(renewal).isNotDone();

    mayCatchUp.complete(null);
    assertThat(renewal.get().getTTL()).isEqualTo(TTL_SECONDS);
  }

  private CompletableFuture<LeaseKeepAliveResponse> renew() {
    var renewal = new CompletableFuture<LeaseKeepAliveResponse>();
    LeaseGrpc.newStub(instance.client)
        .leaseKeepAlive(Replies.of(renewal::complete, renewal::completeExceptionally))
        .onNext(LeaseKeepAliveRequest.newBuilder().setID(LEASE).build());
    return renewal;
  }

  /** Appends a batch that the instance can't read until {@link #mayCatchUp} completes. */
  private void commitElsewhere(Ownership ownership) throws LogException {
    synchronized (databaseLock) {
      lagging = true;
      queries.set(0);
      MirrorTest.append(database, MirrorRows.row(ownership));
    }
  }

  private @Nullable Object call(Method method, Object[] arguments) throws Throwable {
    String name = method.getName();
    if (name.equals("awaitAppend")) {
      Faults.delay((Duration) arguments[0]);
      return SharedLog.NO_NOTIFICATION;
    }
    if (name.equals("metaRows")) {
      queries.incrementAndGet();
      if (queriesFail) {
        throw new LogException.Unavailable("reading", new IOException());
      }
    }
    Object result;
    synchronized (databaseLock) {
      result = method.invoke(database, arguments);
    }
    if (name.equals("changesSince") && lagging) {
      mayCatchUp.join();
    }
    return result;
  }
}
