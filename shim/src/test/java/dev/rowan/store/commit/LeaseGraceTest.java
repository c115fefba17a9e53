package dev.rowan.store.commit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.store.lease.Lessor;
import dev.rowan.store.lease.Lessor.Lease;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Tests that lease holders aren't penalized for a stall, during which no lease can be renewed
 * (L-8).
 */
final class LeaseGraceTest {
  private static final long TTL_SECONDS = 1;

  private long nanos = 1;
  private final Lessor leases = new Lessor(() -> nanos);
  private final LeaseGrace grace = new LeaseGrace(leases, 2, () -> nanos);

  private Lease lease() {
    leases.grant(7, TTL_SECONDS, 0);
    return Objects.requireNonNull(leases.find(7));
  }

  private void advancePastTtl() {
    nanos += 2 * LeaseGrace.STALLED.toNanos();
  }

  @Test
  void leasesAreExtendedWhenOperationHangsAndThenFails() {
    Lease lease = lease();
    grace.workBegins();
    advancePastTtl();
    grace.failed();

    grace.extendLeases();

    assertThat(leases.expired(lease)).isFalse();
    assertThat(grace.inOutage()).isTrue();
    grace.committed();
    assertThat(grace.inOutage()).isFalse();
    assertThat(leases.expired(lease)).isFalse();
  }

  @Test
  void leasesAreExtendedAfterDatabaseReadHangs() {
    Lease lease = lease();
    grace.workBegins();
    advancePastTtl();
    grace.workEnds();

    grace.workBegins();
    grace.extendLeases();

    assertThat(leases.expired(lease)).isFalse();
    assertThat(grace.inOutage()).isTrue();
  }

  @Test
  void leasesAreExtendedUntilUnresponsiveLogResponds() {
    Lease lease = lease();
    grace.headRequested();
    advancePastTtl();
    grace.workBegins();
    grace.extendLeases();
    assertThat(leases.expired(lease)).isFalse();
    assertThat(grace.inOutage()).as("no append need show that it is over").isFalse();

    grace.headReceived();

    advancePastTtl();
    grace.workBegins();
    grace.extendLeases();
    assertThat(leases.expired(lease)).isTrue();
  }

  @Test
  void idleTimeDoesNotExtendLeases() {
    Lease lease = lease();
    grace.workBegins();
    grace.workEnds();
    advancePastTtl();

    grace.workBegins();
    grace.extendLeases();

    assertThat(leases.expired(lease)).isTrue();
    assertThat(grace.inOutage()).isFalse();
  }

  /**
   * A quorum member that has lost leadership never sees the successful append that would end the
   * outage, and it may be re-elected days later.
   */
  @Test
  void outageNoLongerExtendsLeasesOnceInstanceLosesLeadership() {
    Lease lease = lease();
    grace.workBegins();
    advancePastTtl();
    grace.workEnds();

    grace.notAppending();

    assertThat(grace.inOutage()).isFalse();
    grace.workBegins();
    grace.extendLeases();
    assertThat(leases.expired(lease)).isTrue();
  }
}
