package dev.rowan.store.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.request.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests commands and leases while appends fail. */
final class SequencerOutageTest {
  private static final Duration LONGER_THAN_TTL = Duration.ofMillis(1500);

  @TempDir Path directory;
  private final AtomicInteger failures = new AtomicInteger();

  /** The exceptions that the next appends throw instead of appending. */
  private final Queue<LogException> thrown = new ConcurrentLinkedQueue<>();

  private final AtomicLong term = new AtomicLong(2);

  /** Renewals that waited for the election are the first commands of the new leader (L-8). */
  @Test
  void firstRenewalInNewTermKeepsOverdueLease() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true);
        Sequencer sequencer = sequencer(log)) {
      LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(1).build();
      sequencer.submit(new Command.LeaseGrant(grant)).get();
      LeaseTimeToLiveRequest query = LeaseTimeToLiveRequest.newBuilder().setID(7).build();
      await().until(() -> sequencer.submit(new Command.LeaseTimeToLive(query)).get().getTTL() < 0);

      term.incrementAndGet();

      LeaseKeepAliveRequest renewal = LeaseKeepAliveRequest.newBuilder().setID(7).build();
      assertThat(sequencer.submit(new Command.LeaseKeepAlive(renewal)).get().getTTL()).isPositive();
    }
  }

  /** The lease can't be renewed during the outage, so its holder must not be penalized (L-8). */
  @Test
  void leaseDoesNotExpireDuringWriteOutage() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true);
        Sequencer sequencer = sequencer(log, Duration.ofMillis(100))) {
      LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setID(7).setTTL(1).build();
      long lease = sequencer.submit(new Command.LeaseGrant(request)).get().getID();
      failures.set(Integer.MAX_VALUE);
      CompletableFuture<?> waiting = sequencer.submit(put());
      long began = System.nanoTime();
      await()
          .until(() -> {
            sequencer.rejectLate(System.nanoTime());
            return waiting.isDone() && System.nanoTime() - began > LONGER_THAN_TTL.toNanos();
          });

      int left = failures.get();
      Command.ExpireLeases expire = new Command.ExpireLeases(10, Duration.ZERO);
      CompletableFuture<Integer> ended = sequencer.submit(expire);
      await().until(() -> ended.isDone() || failures.get() < left);
      failures.set(0);

      assertThat(ended.get()).isZero();
      LeaseTimeToLiveRequest asked = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
      assertThat(sequencer.submit(new Command.LeaseTimeToLive(asked)).get().getTTL())
          .isNotNegative();
    }
  }

  /**
   * No client writes after the outage, so the lease expiry command itself must discover that
   * appends succeed again.
   */
  @Test
  void leaseExpiresAfterOutageEvenIfNoClientWrites() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true);
        Sequencer sequencer = sequencer(log, Duration.ofMillis(100))) {
      LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setID(7).setTTL(1).build();
      sequencer.submit(new Command.LeaseGrant(request)).get();
      failures.set(Integer.MAX_VALUE);
      CompletableFuture<?> waiting = sequencer.submit(put());
      await()
          .until(() -> {
            sequencer.rejectLate(System.nanoTime());
            return waiting.isDone();
          });
      failures.set(0);

      await().until(() -> sequencer.submit(new Command.ExpireLeases(10, Duration.ZERO)).get() == 1);
    }
  }

  /**
   * The sequencer can't tell whether its batch was committed, because another instance has written
   * since. By the time of the next batch, the sequencer may already have read that instance's
   * changes, so it must not expect to find new ones.
   */
  @Test
  void writesContinueAfterCommitWithUnknownOutcome() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true);
        Sequencer sequencer = sequencer(log)) {
      thrown.add(new LogException.UnknownOutcome("expected by the test", new IOException()));
      thrown.add(new LogException.Conflict("expected by the test"));

      assertThatThrownBy(() -> put(sequencer))
          .cause()
          .isInstanceOfSatisfying(
              EtcdException.class,
              rejection -> assertThat(rejection.error()).isEqualTo(EtcdError.TIMED_OUT));

      put(sequencer);
    }
  }

  /** A new primary with a lower packet limit can reject a batch that the former one committed. */
  @Test
  void rejectedRetryDoesNotProveThatWriteFailed() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true);
        Sequencer sequencer = sequencer(log)) {
      thrown.add(new LogException.UnknownOutcome("expected by the test", new IOException()));
      thrown.add(new LogException.Rejected("expected by the test", new IOException()));

      put(sequencer);

      assertThat(log.head().revision()).isEqualTo(2);
    }
  }

  @Test
  void readsAndRenewalsSucceedWhileDiskIsFull() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory).open(true);
        Sequencer sequencer = sequencer(log)) {
      LeaseGrantRequest granted = LeaseGrantRequest.newBuilder().setID(7).setTTL(100).build();
      sequencer.submit(new Command.LeaseGrant(granted)).get();
      thrown.addAll(
          Collections.nCopies(4, new LogException.Full("expected by the test", new IOException())));

      assertThatThrownBy(() -> put(sequencer)).hasCause(EtcdError.NO_SPACE.exception());
      AlarmRequest alarms = AlarmRequest.getDefaultInstance();
      assertThat(sequencer.submit(new Command.Alarm(alarms)).get().getAlarmsList()).isEmpty();
      LeaseKeepAliveRequest renewal = LeaseKeepAliveRequest.newBuilder().setID(7).build();
      assertThat(sequencer.submit(new Command.LeaseKeepAlive(renewal)).get().getTTL())
          .isEqualTo(100);
      assertThatThrownBy(() -> put(sequencer)).hasCause(EtcdError.NO_SPACE.exception());

      assertThat(thrown).isEmpty();
      put(sequencer);
    }
  }

  private static LogException unavailable() {
    return new LogException.Unavailable("expected by the test", new IOException());
  }

  private Sequencer sequencer(RevisionLog log) throws LogException {
    return sequencer(log, Duration.ofSeconds(30));
  }

  private Sequencer sequencer(RevisionLog log, Duration timeout) throws LogException {
    RevisionLog failing = failing(log);
    StoreState loaded = SmallStore.load(failing);
    Sequencer sequencer =
        new Sequencer(
            SmallStore.writer(failing, loaded, SmallStore.host()),
            loaded,
            null,
            Identity.of(loaded.head().clusterId(), 1, 2),
            timeout,
            SmallStore.host());
    sequencer.start();
    return sequencer;
  }

  /** Wraps the log so that its appends fail as configured by the test. */
  private RevisionLog failing(RevisionLog log) {
    return InterceptedLog.of((method, arguments) -> {
      if (method.getName().equals("leaderTerm")) {
        return term.get();
      }
      if (method.getName().equals("append")) {
        LogException next = thrown.poll();
        if (next != null) {
          throw next;
        }
        if (failures.getAndDecrement() > 0) {
          throw unavailable();
        }
      }
      return method.invoke(log, arguments);
    });
  }

  private static void put(Sequencer sequencer) throws Exception {
    sequencer.submit(put()).get(30, TimeUnit.SECONDS);
  }

  private static Command.Put put() {
    PutRequest request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
    return new Command.Put(request);
  }
}
