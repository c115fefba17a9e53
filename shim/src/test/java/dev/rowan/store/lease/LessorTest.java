package dev.rowan.store.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.store.lease.Lessor.Lease;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class LessorTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("a");

  private long now = -5;
  private final Lessor leases = new Lessor(() -> now);

  private void advanceClock(long seconds) {
    now += TimeUnit.SECONDS.toNanos(seconds);
  }

  private Lease granted(long ttlSeconds) {
    leases.grant(1, ttlSeconds, 0);
    leases.commit();
    return Objects.requireNonNull(leases.find(1));
  }

  @Test
  void leaseExpiresAfterItsTtl() {
    Lease lease = granted(10);
    advanceClock(9);
    assertThat(leases.expired(10, Duration.ZERO)).isEmpty();
    advanceClock(1);
    assertThat(leases.expired(lease)).isTrue();
    assertThat(leases.expired(10, Duration.ZERO)).containsExactly(lease);
  }

  @Test
  void rollbackRestoresTheTtlAndExpiryTime() {
    Lease lease = granted(10);
    leases.attach(1, KEY.toByteArray());
    leases.commit();
    leases.set(1, 100);
    advanceClock(10);
    assertThat(leases.expired(10, Duration.ZERO)).isEmpty();

    leases.rollback();

    assertThat(lease.ttlSeconds()).isEqualTo(10);
    assertThat(lease.keys()).containsExactly(KEY);
    assertThat(leases.expired(10, Duration.ZERO)).containsExactly(lease);
  }

  @Test
  void leaseThatIsStoredAsExpiredIsNotExtendedByOutage() {
    Lease lease = granted(Lessor.EXPIRED_TTL_SECONDS);

    leases.extendAll(TimeUnit.SECONDS.toNanos(10));

    assertThat(leases.expired(lease)).isTrue();
  }

  @Test
  void leaseThatExpiresInPartsFollowsLeasesThatWereWaiting() {
    leases.grant(1, 10, 0);
    leases.grant(2, 11, 0);
    advanceClock(11);
    assertThat(leases.expired(10, Duration.ZERO)).map(Lease::id).containsExactly(1L, 2L);
    advanceClock(1);

    leases.set(1, Lessor.EXPIRED_TTL_SECONDS);

    assertThat(leases.expired(10, Duration.ZERO)).map(Lease::id).containsExactly(2L, 1L);
  }

  @Test
  void expiredLeaseIsReportedOnlyAfterTheGracePeriod() {
    Lease lease = granted(10);
    advanceClock(11);
    assertThat(leases.expired(10, Duration.ofSeconds(2))).isEmpty();
    advanceClock(1);
    assertThat(leases.expired(10, Duration.ofSeconds(2))).containsExactly(lease);
  }

  /**
   * Renewing all leases works like an ordinary renewal, except that it never shortens a lease
   * (L-8).
   */
  @Test
  void renewingAllLeasesRestoresFullTtlButNeverShortensALease() {
    Lease lease = granted(10);
    advanceClock(4);
    leases.extendAll(TimeUnit.SECONDS.toNanos(30));
    leases.renewAll();
    assertThat(leases.remainingSeconds(lease)).isEqualTo(36);

    advanceClock(33);
    leases.renewAll();
    assertThat(leases.remainingSeconds(lease)).isEqualTo(10);
  }

  /**
   * A pause in the server extends the lease, because no client could have renewed it during that
   * time (L-8).
   */
  @Test
  void pauseDoesNotCountTowardsLeaseTtl() {
    Lease lease = granted(10);
    advanceClock(4);
    long before = leases.remainingSeconds(lease);
    advanceClock(60);
    leases.extendAll(TimeUnit.SECONDS.toNanos(60));

    assertThat(leases.remainingSeconds(lease)).isEqualTo(before).isEqualTo(6);
    assertThat(leases.expired(10, Duration.ZERO)).isEmpty();
    advanceClock(6);
    assertThat(leases.expired(10, Duration.ZERO)).containsExactly(lease);
  }

  @Test
  void renewalPostponesExpiry() {
    Lease lease = granted(10);
    advanceClock(9);
    leases.renew(lease);
    advanceClock(9);
    assertThat(leases.expired(10, Duration.ZERO)).isEmpty();
    assertThat(leases.remainingSeconds(lease)).isEqualTo(1);
    advanceClock(3);
    assertThat(leases.expired(10, Duration.ZERO)).containsExactly(lease);
    assertThat(leases.remainingSeconds(lease)).isEqualTo(-2);
  }

  @Test
  void expiredLeasesAreReturnedEarliestFirstUpToTheLimit() {
    leases.grant(1, 30, 0);
    leases.grant(2, 10, 0);
    leases.grant(3, 10, 15);
    advanceClock(60);

    assertThat(leases.byRemainingTime()).extracting(Lease::id).containsExactly(2L, 3L, 1L);
    assertThat(leases.expired(2, Duration.ZERO)).extracting(Lease::id).containsExactly(2L, 3L);
  }

  @Test
  void keysAreAttachedOnlyToExistingLeases() {
    Lease lease = granted(10);
    leases.attach(1, KEY.toByteArray());
    leases.attach(0, KEY.toByteArray());
    leases.attach(2, KEY.toByteArray());
    assertThat(lease.keys()).containsExactly(KEY);

    leases.detach(1, KEY);
    assertThat(lease.keys()).isEmpty();
  }

  @Test
  void rollbackUndoesAllChangesSinceLastCommit() {
    Lease lease = granted(10);
    leases.attach(1, KEY.toByteArray());
    leases.commit();

    leases.detach(1, KEY);
    leases.attach(1, ByteString.copyFromUtf8("other").toByteArray());
    leases.remove(lease);
    leases.grant(2, 10, 0);
    leases.rollback();

    assertThat(leases.find(1)).isSameAs(lease);
    assertThat(leases.find(2)).isNull();
    assertThat(lease.keys()).containsExactly(KEY);
  }

  @Test
  void leaseExpiresAgainAfterItsRemovalIsRolledBack() {
    Lease lease = granted(10);
    advanceClock(10);
    leases.expired(10, Duration.ZERO).forEach(leases::remove);
    assertThat(leases.size()).isZero();

    leases.rollback();

    advanceClock(1);
    assertThat(leases.expired(10, Duration.ZERO)).containsExactly(lease);
  }

  @Test
  void rollbackDoesNotRestoreClearedLeases() {
    var _ = granted(10);
    leases.clear();
    leases.rollback();
    advanceClock(20);

    assertThat(leases.size()).isZero();
    assertThat(leases.expired(10, Duration.ZERO)).isEmpty();
  }

  @Test
  void removedLeasesAreForgottenWithoutACheckForExpiredLeases() {
    Lease kept = granted(10);
    leases.grant(2, 11, 0);
    leases.commit();
    Lease restored = Objects.requireNonNull(leases.find(2));
    leases.remove(restored);

    for (long id = 3; id < 10_000; id++) {
      leases.grant(id, 5, 0);
      leases.remove(Objects.requireNonNull(leases.find(id)));
    }

    assertThat(leases.expiryCheckCount()).isLessThanOrEqualTo(1_000);
    leases.rollback();
    advanceClock(11);
    assertThat(leases.expired(10, Duration.ZERO)).containsExactly(kept, restored);
  }
}
