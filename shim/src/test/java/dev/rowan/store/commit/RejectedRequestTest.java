package dev.rowan.store.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.request.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that when the database can't store one request, the other requests in its batch are still
 * written.
 */
final class RejectedRequestTest {
  private static final ByteString REFUSED = ByteString.copyFromUtf8("refused");

  private static final ByteString FULL = ByteString.copyFromUtf8("full");

  /**
   * The expected number of appends: one each for "first", "a" and "b", and one for "c" and "d"
   * together.
   */
  private static final int APPENDS = 4;

  private static final Duration CALL_MAX = Duration.ofSeconds(30);

  @TempDir Path directory;
  private final CountDownLatch gathered = new CountDownLatch(1);

  @Test
  void onlyTheRequestThatTheDatabaseRejectsFails() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true);
        Sequencer sequencer = sequencer(rejecting(log))) {
      CompletableFuture<PutResponse> first = put(sequencer, "first");
      await().until(() -> sequencer.queued() == 0);
      List<CompletableFuture<PutResponse>> batch =
          Stream.of("a", "refused", "b", "refused", "c", "d")
              .map(key -> put(sequencer, key))
              .toList();
      long before = log.head().position();
      gathered.countDown();

      assertThat(first.get().getHeader().getRevision()).isEqualTo(2);
      assertThat(batch.get(0).get().getHeader().getRevision()).isEqualTo(3);
      assertThat(batch.get(2).get().getHeader().getRevision()).isEqualTo(4);
      assertThat(batch.get(4).get().getHeader().getRevision()).isEqualTo(5);
      assertThat(batch.get(5).get().getHeader().getRevision()).isEqualTo(6);
      assertThatThrownBy(batch.get(1)::get).hasCause(EtcdError.REFUSED.exception());
      assertThatThrownBy(batch.get(3)::get).hasCause(EtcdError.REFUSED.exception());
      assertThat(log.head().revision()).isEqualTo(6);
      assertThat(log.head().position()).isEqualTo(before + APPENDS);
    }
  }

  @Test
  void fullDiskFailsWritesButNotReadsInSameBatch() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true);
        Sequencer sequencer = sequencer(rejecting(log))) {
      CompletableFuture<PutResponse> first = put(sequencer, "first");
      await().until(() -> sequencer.queued() == 0);
      CompletableFuture<PutResponse> rejected = put(sequencer, "full");
      CompletableFuture<AlarmResponse> alarms =
          sequencer.submit(new Command.Alarm(AlarmRequest.getDefaultInstance()));
      gathered.countDown();

      assertThat(first.get().getHeader().getRevision()).isEqualTo(2);
      assertThat(alarms.get().getHeader().getRevision()).isEqualTo(2);
      assertThatThrownBy(rejected::get).hasCause(EtcdError.NO_SPACE.exception());
    }
  }

  /** With a shared log, a lease renewal is a write. */
  @Test
  void fullDatabaseRejectsLeaseRenewalsButNotReads() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true);
        Sequencer sequencer = sequencer(fullAfterOneAppend(log))) {
      LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(100).build();
      CompletableFuture<?> granted = sequencer.submit(new Command.LeaseGrant(grant));
      await().until(() -> sequencer.queued() == 0);
      LeaseKeepAliveRequest renewal = LeaseKeepAliveRequest.newBuilder().setID(7).build();
      CompletableFuture<?> renewed = sequencer.submit(new Command.LeaseKeepAlive(renewal));
      CompletableFuture<AlarmResponse> alarms =
          sequencer.submit(new Command.Alarm(AlarmRequest.getDefaultInstance()));
      gathered.countDown();

      assertThat(granted).succeedsWithin(CALL_MAX);
      assertThat(alarms).succeedsWithin(CALL_MAX);
      assertThatThrownBy(renewed::get).hasCause(EtcdError.NO_SPACE.exception());
    }
  }

  /** An unexpected exception while reading the log causes the applier to fail. */
  @Test
  void onlyTheRequestThatCannotBeEvaluatedFails() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true)) {
      try (Sequencer before = sequencer(log)) {
        assertThat(put(before, "unreadable")).succeedsWithin(CALL_MAX);
      }
      try (Sequencer sequencer = sequencer(failingToRead(rejecting(log)))) {
        CompletableFuture<PutResponse> first = put(sequencer, "first");
        await().until(() -> sequencer.queued() == 0);
        CompletableFuture<PutResponse> a = put(sequencer, "a");
        CompletableFuture<PutResponse> unreadable =
            sequencer.submit(
                new Command.Put(SmallStore.request("unreadable", "").setPrevKv(true).build()));
        CompletableFuture<PutResponse> b = put(sequencer, "b");
        gathered.countDown();

        assertThat(first.get().getHeader().getRevision()).isEqualTo(3);
        assertThat(a.get().getHeader().getRevision()).isEqualTo(4);
        assertThatThrownBy(unreadable::get).hasCause(EtcdError.INTERNAL.exception());
        assertThat(b.get().getHeader().getRevision()).isEqualTo(5);
      }
    }
  }

  private static RevisionLog failingToRead(RevisionLog log) {
    return InterceptedLog.of((method, arguments) -> {
      if (method.getName().equals("rows")) {
        throw new IllegalStateException("expected by the test");
      }
      return method.invoke(log, arguments);
    });
  }

  private RevisionLog fullAfterOneAppend(RevisionLog log) {
    AtomicInteger appends = new AtomicInteger();
    return gated(
        log,
        true,
        batch -> {
          if (appends.getAndIncrement() > 0) {
            throw full();
          }
        });
  }

  private static CompletableFuture<PutResponse> put(Sequencer sequencer, String key) {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    return sequencer.submit(new Command.Put(put));
  }

  private static Sequencer sequencer(RevisionLog log) throws LogException {
    StoreState loaded = SmallStore.load(log);
    Sequencer sequencer =
        new Sequencer(
            SmallStore.writer(log, loaded, SmallStore.host()),
            loaded,
            null,
            Identity.of(loaded.head().clusterId(), 1, 2),
            Duration.ofSeconds(30),
            SmallStore.host());
    sequencer.start();
    return sequencer;
  }

  private RevisionLog rejecting(RevisionLog log) {
    return gated(
        log,
        false,
        batch -> {
          if (has(batch, FULL)) {
            throw full();
          }
          if (has(batch, REFUSED)) {
            throw new LogException.Rejected("expected by the test", new IOException());
          }
        });
  }

  private static boolean has(Batch batch, ByteString key) {
    return batch.rows().stream().anyMatch(row -> row.key().equals(key));
  }

  private static LogException full() {
    return new LogException.Full("expected by the test", new IOException());
  }

  /** Decides whether a batch is appended. */
  private interface Check {
    void of(Batch batch) throws LogException;
  }

  /**
   * Returns a log that blocks appends until all requests are queued, so that they form a single
   * batch.
   */
  private RevisionLog gated(RevisionLog log, boolean shared, Check check) {
    InterceptedLog.Handler gate =
        (method, arguments) -> {
          if (method.getName().equals("append")) {
            gathered.await();
            check.of((Batch) arguments[0]);
          }
          return method.invoke(log, arguments);
        };
    return shared ? InterceptedLog.shared(gate) : InterceptedLog.of(gate);
  }
}
