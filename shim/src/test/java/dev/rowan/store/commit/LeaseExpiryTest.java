package dev.rowan.store.commit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.store.model.Leadership;
import dev.rowan.store.request.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests which instance revokes expired leases, and when all leases are reset to their full TTL
 * (L-3, L-8).
 */
final class LeaseExpiryTest {
  private final List<Command<?>> carriedOut = new ArrayList<>();
  private boolean leads = true;
  private long term = 1;

  /** A leadership state that the test controls. */
  private final class Standing implements Leadership {
    @Override
    public Place place() {
      throw new AssertionError("of no concern");
    }

    @Override
    public boolean leads() {
      return leads;
    }

    @Override
    public Seen seen() {
      throw new AssertionError("of no concern");
    }

    @Override
    public CompletableFuture<Void> moveTo(long memberId) {
      throw new AssertionError("of no concern");
    }
  }

  private Command.ExpireLeases looked(LeaseExpiry expiry) {
    carriedOut.clear();
    expiry.expire(true);
    assertThat(carriedOut).hasSize(1);
    return (Command.ExpireLeases) carriedOut.getFirst();
  }

  @Test
  void quorumLeaderRenewsAllLeasesOncePerTerm() {
    LeaseExpiry expiry = new LeaseExpiry(new Standing(), () -> term, carriedOut::add);

    assertThat(looked(expiry).newLeader()).isTrue();
    assertThat(looked(expiry).newLeader()).isFalse();
    term = 3;
    assertThat(looked(expiry).newLeader()).isTrue();
    assertThat(looked(expiry).newLeader()).isFalse();
  }

  @Test
  void quorumFollowerRevokesNoLeases() {
    leads = false;

    new LeaseExpiry(new Standing(), () -> term, carriedOut::add).expire(true);

    assertThat(carriedOut).isEmpty();
  }

  @Test
  void nonLeaderOnSharedDatabaseRevokesLeasesLaterThanLeader() {
    LeaseExpiry expiry = new LeaseExpiry(new Standing(), null, carriedOut::add);

    Command.ExpireLeases leaders = looked(expiry);
    leads = false;
    Command.ExpireLeases others = looked(expiry);

    assertThat(leaders.overdue()).isZero();
    assertThat(others.overdue()).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
    assertThat(leaders.newLeader()).isFalse();
    assertThat(others.newLeader()).isFalse();
  }

  @Test
  void onlyNewLeaderSubmitsExpiryCommandIfNoLeasesExist() {
    LeaseExpiry elected = new LeaseExpiry(new Standing(), () -> term, carriedOut::add);

    new LeaseExpiry(new Standing(), null, carriedOut::add).expire(false);
    elected.expire(false);
    elected.expire(false);

    assertThat(carriedOut).containsExactly(new Command.ExpireLeases(500, Duration.ZERO, true));
  }
}
