package dev.rowan.store.lease;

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
  private final List<Command<?>> submitted = new ArrayList<>();
  private boolean isLeader = true;

  /** A leadership state that the test controls. */
  private final class FakeLeadership implements Leadership {
    @Override
    public LeaderStatus progress() {
      throw new AssertionError("of no concern");
    }

    @Override
    public boolean isLeader() {
      return isLeader;
    }

    @Override
    public Counters eventCounts() {
      throw new AssertionError("of no concern");
    }

    @Override
    public CompletableFuture<Void> moveTo(long memberId) {
      throw new AssertionError("of no concern");
    }
  }

  private Command.ExpireLeases checkOnce(LeaseExpiry expiry) {
    submitted.clear();
    expiry.expire(true);
    assertThat(submitted).hasSize(1);
    return (Command.ExpireLeases) submitted.getFirst();
  }

  @Test
  void quorumLeaderRevokesLeasesWithoutDelay() {
    LeaseExpiry expiry = new LeaseExpiry(new FakeLeadership(), true, submitted::add);

    assertThat(checkOnce(expiry).overdue()).isZero();
  }

  @Test
  void quorumFollowerRevokesNoLeases() {
    isLeader = false;

    new LeaseExpiry(new FakeLeadership(), true, submitted::add).expire(true);

    assertThat(submitted).isEmpty();
  }

  @Test
  void nonLeaderOnSharedDatabaseRevokesLeasesLaterThanLeader() {
    LeaseExpiry expiry = new LeaseExpiry(new FakeLeadership(), false, submitted::add);

    Command.ExpireLeases leaders = checkOnce(expiry);
    isLeader = false;
    Command.ExpireLeases others = checkOnce(expiry);

    assertThat(leaders.overdue()).isZero();
    assertThat(others.overdue()).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void leaseExpiryDoesNotRunIfStoreHasNoLeases() {
    new LeaseExpiry(new FakeLeadership(), true, submitted::add).expire(false);
    new LeaseExpiry(new FakeLeadership(), false, submitted::add).expire(false);

    assertThat(submitted).isEmpty();
  }
}
