package dev.rowan.it.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import dev.rowan.it.quorum.Trio.Kind;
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
  private Trio etcd;
  private Trio rowan;

  @BeforeAll
  void startBoth() {
    etcd = new Trio(Kind.ETCD);
    rowan = new Trio(Kind.ROWAN);
  }

  @AfterAll
  void stopBoth() {
    etcd.close();
    rowan.close();
  }

  @Test
  @Order(1)
  void memberListAndStatusMatchEtcdOnEveryMember() {
    bothSay(MemberScripts::list);
    bothSay(MemberScripts::status);
  }

  @Test
  @Order(2)
  void leaseOperationsMatchEtcdOnEveryMember() {
    bothSay(LeaseScripts::grantedAndKept);
    bothSay(LeaseScripts::ended);
  }

  @Test
  @Order(3)
  void watchEventsAndHashesMatchEtcdOnEveryMember() {
    bothSay(WatchScripts::everywhere);
    bothSay(WatchScripts::hashes);
  }

  @Test
  @Order(4)
  void addingUpdatingAndRemovingMembersMatchesEtcd() {
    bothSay(MemberScripts::rejectedChanges);
    bothSay(MemberScripts::addedAndRemoved);
    bothSay(MemberScripts::tooFewStarted);
  }

  @Test
  @Order(5)
  void moveLeaderMatchesEtcd() {
    bothSay(MemberScripts::moveLeader);
  }

  @Test
  @Order(6)
  void addingAndPromotingLearnerMatchesEtcd() {
    bothSay(LearnerScripts::joins);
    bothSay(LearnerScripts::isPromotedAndLeaves);
  }

  @Test
  @Order(7)
  void responsesWithoutMajorityMatchEtcd() {
    bothSay(LeaderlessScripts::majorityGone);
  }

  private void bothSay(Consumer<Trio> script) {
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
