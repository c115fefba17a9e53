package dev.rowan.store.commit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.store.lease.Lessor;
import dev.rowan.store.lease.Lessor.Lease;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** L-8: nobody could renew a lease in a stall, so that no holder is to blame. */
final class LeaseGraceTest {
  private static final long TTL_SECONDS = 1;

  private long nanos = 1;
  private final Lessor leases = new Lessor(() -> nanos);
  private final LeaseGrace grace = new LeaseGrace(leases, () -> nanos);

  private Lease lease() {
    leases.grant(7, TTL_SECONDS, 0);
    return Objects.requireNonNull(leases.find(7));
  }

  private void passMoreThanItsTime() {
    nanos += 2 * LeaseGrace.STALLED.toNanos();
  }

  @Test
  void workThatHungAndThenFailedIsExcusedFromItsBeginning() {
    Lease lease = lease();
    grace.workBegins();
    passMoreThanItsTime();
    grace.failed();

    grace.extendLeases();

    assertThat(leases.ended(lease)).isFalse();
    assertThat(grace.inOutage()).isTrue();
    grace.committed();
    assertThat(grace.inOutage()).isFalse();
    assertThat(leases.ended(lease)).isFalse();
  }

  @Test
  void workThatHungInAReadIsExcusedToo() {
    Lease lease = lease();
    grace.workBegins();
    passMoreThanItsTime();
    grace.workEnds();

    grace.workBegins();
    grace.extendLeases();

    assertThat(leases.ended(lease)).isFalse();
    assertThat(grace.inOutage()).isTrue();
  }

  @Test
  void silenceIsExcusedUntilSomethingIsHeard() {
    Lease lease = lease();
    grace.headRequested();
    passMoreThanItsTime();
    grace.workBegins();
    grace.extendLeases();
    assertThat(leases.ended(lease)).isFalse();
    assertThat(grace.inOutage()).as("no append need show that it is over").isFalse();

    grace.headReceived();

    passMoreThanItsTime();
    grace.workBegins();
    grace.extendLeases();
    assertThat(leases.ended(lease)).isTrue();
  }

  @Test
  void timeWithoutWorkIsNoStall() {
    Lease lease = lease();
    grace.workBegins();
    grace.workEnds();
    passMoreThanItsTime();

    grace.workBegins();
    grace.extendLeases();

    assertThat(leases.ended(lease)).isTrue();
    assertThat(grace.inOutage()).isFalse();
  }

  /** A quorum's leader that is replaced sees no append, and may lead again days later. */
  @Test
  void anInstanceThatDoesNotAppendKnowsOfNoOutage() {
    Lease lease = lease();
    grace.workBegins();
    passMoreThanItsTime();
    grace.workEnds();

    grace.notAppending();

    assertThat(grace.inOutage()).isFalse();
    grace.workBegins();
    grace.extendLeases();
    assertThat(leases.ended(lease)).isTrue();
  }
}
