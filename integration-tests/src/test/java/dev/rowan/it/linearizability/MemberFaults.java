package dev.rowan.it.linearizability;

import static org.awaitility.Awaitility.await;

import dev.rowan.it.Client;
import dev.rowan.proto.etcdserverpb.Member;
import dev.rowan.proto.etcdserverpb.MemberAddRequest;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.MemberPromoteRequest;
import dev.rowan.proto.etcdserverpb.MemberRemoveRequest;
import dev.rowan.proto.etcdserverpb.MoveLeaderRequest;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Faults that change a quorum's membership while it is serving requests. Every added member is new
 * and starts with no data.
 */
final class MemberFaults {
  private static final Duration CHANGE_MAX = Duration.ofSeconds(60);

  private final Quorum quorum;

  private MemberFaults(Quorum quorum) {
    this.quorum = quorum;
  }

  static List<Fault> of(Quorum quorum) {
    MemberFaults faults = new MemberFaults(quorum);
    return List.of(
        Fault.instantaneous("a follower is replaced", () -> faults.replace(quorum.follower())),
        Fault.instantaneous("the leader is replaced", () -> faults.replace(quorum.leader())),
        Fault.instantaneous("the leader is replaced in a quorum of four", faults::growAndShrink),
        Fault.instantaneous("leadership moves", faults::moveLeader));
  }

  /**
   * Removes a member, and then adds a new member with the same addresses. The quorum has only two
   * members in between.
   */
  static void replace(Quorum quorum, int slot) {
    new MemberFaults(quorum).replace(slot);
  }

  private void replace(int slot) {
    int via = quorum.another(slot);
    remove(via, slot);
    add(via, slot);
  }

  /** Adds a fourth member, replaces the leader, and removes the fourth member again. */
  private void growAndShrink() {
    int leader = quorum.leader();
    int via = quorum.another(leader);
    add(via, Quorum.SPARE);
    replace(leader);
    remove(quorum.another(leader), Quorum.SPARE);
  }

  private void remove(int via, int slot) {
    long id = id(via, slot).orElseThrow();
    MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(id).build();
    retryUntil(
        "member " + slot + " is removed",
        via,
        client -> client.cluster().memberRemove(request),
        () -> id(via, slot).isEmpty());
    quorum.destroy(slot);
  }

  private void add(int via, int slot) {
    MemberAddRequest request =
        MemberAddRequest.newBuilder()
            .addPeerURLs(quorum.slot(slot).peerUrl())
            .setIsLearner(true)
            .build();
    retryUntil(
        "member " + slot + " is added",
        via,
        client -> client.cluster().memberAdd(request),
        () -> id(via, slot).isPresent());
    quorum.join(slot);
    promote(via, slot);
  }

  /**
   * Promotes a learner. The request is retried, because the leader rejects it until the learner has
   * caught up.
   */
  private void promote(int via, int slot) {
    long id = id(via, slot).orElseThrow();
    MemberPromoteRequest request = MemberPromoteRequest.newBuilder().setID(id).build();
    retryUntil(
        "member " + slot + " is promoted",
        via,
        client -> client.cluster().memberPromote(request),
        () -> find(via, slot).filter(member -> !member.getIsLearner()).isPresent());
  }

  private void moveLeader() {
    int leader = quorum.leader();
    int next = quorum.another(leader);
    MoveLeaderRequest request =
        MoveLeaderRequest.newBuilder().setTargetID(id(leader, next).orElseThrow()).build();
    try (Client client = quorum.instance(leader).client()) {
      var _ = client.maintenance().moveLeader(request);
    } catch (StatusRuntimeException e) {
      // The member may have just lost its leadership.
      System.out.println("  " + e.getStatus());
    }
  }

  /**
   * Retries a request until the condition is true, because a response may be lost or a membership
   * change may be temporarily rejected.
   */
  private void retryUntil(String what, int via, Consumer<Client> request, Condition condition) {
    await(what)
        .atMost(CHANGE_MAX)
        .pollInterval(Duration.ofMillis(100))
        .until(() -> {
          try (Client client = quorum.instance(via).client()) {
            request.accept(client);
          } catch (StatusRuntimeException e) {
            System.out.println("  " + what + ": " + e.getStatus());
          }
          return condition.isMet();
        });
  }

  @FunctionalInterface
  private interface Condition {
    boolean isMet();
  }

  private Optional<Long> id(int via, int slot) {
    return find(via, slot).map(Member::getID);
  }

  /**
   * Looks up the member in the given slot, using a linearizable member list from member {@code
   * via}.
   */
  private Optional<Member> find(int via, int slot) {
    String url = quorum.slot(slot).peerUrl();
    return await("the list of members")
        .atMost(CHANGE_MAX)
        .ignoreException(StatusRuntimeException.class)
        .until(() -> members(via), list -> !list.isEmpty())
        .stream()
        .filter(member -> member.getPeerURLsList().contains(url))
        .findAny();
  }

  private List<Member> members(int via) {
    try (Client client = quorum.instance(via).client()) {
      return client
          .cluster()
          .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
          .getMembersList();
    }
  }
}
