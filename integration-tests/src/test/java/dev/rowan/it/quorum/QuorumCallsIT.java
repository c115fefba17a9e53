package dev.rowan.it.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import dev.rowan.it.quorum.ThreeMembers.Kind;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Compares the responses of each member of a three-member Rowan quorum with those of a three-member
 * etcd cluster. Covers CL-1 to CL-6, M-1, M-7, C-7 and C-8, and the behavior of leases and watches
 * across members. The tests build on each other, and run in order.
 */
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Suite.Quorum
final class QuorumCallsIT {
  private ThreeMembers etcd;
  private ThreeMembers rowan;

  @BeforeAll
  void startBoth() {
    etcd = new ThreeMembers(Kind.ETCD);
    rowan = new ThreeMembers(Kind.ROWAN);
  }

  @AfterAll
  void stopBoth() {
    etcd.close();
    rowan.close();
  }

  @Test
  @Order(1)
  void memberListAndStatusMatchEtcdOnEveryMember() {
    assertSameResponses(MemberScripts::list);
    assertSameResponses(MemberScripts::status);
  }

  @Test
  @Order(2)
  void leaseOperationsMatchEtcdOnEveryMember() {
    assertSameResponses(LeaseScripts::grantRenewAndRevoke);
    assertSameResponses(LeaseScripts::expiry);
  }

  @Test
  @Order(3)
  void watchEventsAndHashesMatchEtcdOnEveryMember() {
    assertSameResponses(WatchScripts::everywhere);
    assertSameResponses(WatchScripts::hashes);
  }

  @Test
  @Order(4)
  void addingUpdatingAndRemovingMembersMatchesEtcd() {
    assertSameResponses(MemberScripts::rejectedChanges);
    assertSameResponses(MemberScripts::addedAndRemoved);
    assertSameResponses(MemberScripts::tooFewStarted);
  }

  @Test
  @Order(5)
  void moveLeaderMatchesEtcd() {
    assertSameResponses(MemberScripts::moveLeader);
  }

  @Test
  @Order(6)
  void addingAndPromotingLearnerMatchesEtcd() {
    assertSameResponses(LearnerScripts::joins);
    assertSameResponses(LearnerScripts::isPromotedAndLeaves);
  }

  @Test
  @Order(7)
  void responsesWithoutMajorityMatchEtcd() {
    assertSameResponses(LeaderlessScripts::majorityUnavailable);
  }

  private void assertSameResponses(Consumer<ThreeMembers> script) {
    int from = etcd.notes().size();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      CompletableFuture<Void> other =
          CompletableFuture.runAsync(() -> script.accept(rowan), threads);
      script.accept(etcd);
      other.join();
    }
    assertThat(rowan.notes().subList(from, rowan.notes().size()))
        .isNotEmpty()
        .isEqualTo(etcd.notes().subList(from, etcd.notes().size()));
  }
}
