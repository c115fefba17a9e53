package dev.rowan.store.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * L-8: a quorum's leader renews leases in its memory, but only while nobody else can expire them.
 */
final class LeaderRenewalsTest {
  private static final long LEASE = 7;

  private final AtomicLong term = new AtomicLong(2);
  private volatile boolean deposedDuringNextRead;

  @TempDir Path directory;
  @AutoClose private SmallStore store;

  @BeforeEach
  void open() throws LogException {
    RevisionLog log = Endpoint.parse("", directory).open(true);
    store =
        new SmallStore(
            InterceptedLog.shared((method, arguments) -> {
              if (method.getName().equals("head") && deposedDuringNextRead) {
                term.set(CommitLog.NOT_LEADING);
              }
              return method.getName().equals("leaderTerm")
                  ? term.get()
                  : method.invoke(log, arguments);
            }));
  }

  private void grant(long seconds) {
    store.run(
        new Command.LeaseGrant(
            LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(seconds).build()));
  }

  /** Renews the lease, and returns how many batches that appended. */
  private long renew() {
    long before = store.state.head().position();
    var renewal =
        new Command.LeaseKeepAlive(LeaseKeepAliveRequest.newBuilder().setID(LEASE).build());
    assertThat(store.run(renewal).getTTL()).isPositive();
    return store.state.head().position() - before;
  }

  @Test
  void onlyTheFirstRenewalOfATermIsAppended() {
    grant(600);
    assertThat(renew()).isZero();

    term.incrementAndGet();

    assertThat(List.of(renew(), renew())).containsExactly(1L, 0L);
  }

  @Test
  void renewalIsNotConfirmedPrivatelyIfTheLeaderWasDeposedMeanwhile() {
    grant(600);
    deposedDuringNextRead = true;

    assertThat(renew()).isOne();
  }

  @Test
  void followerNeverConsidersALeaseExpired() {
    grant(1);
    var query =
        new Command.LeaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(LEASE).build());
    await().until(() -> store.run(query).getTTL() < 0);
    term.set(CommitLog.NOT_LEADING);

    await().during(Duration.ofMillis(1500)).until(() -> store.run(query).getTTL() >= 0);
  }
}
