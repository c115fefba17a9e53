package dev.rowan.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.raft.Peer;
import dev.rowan.raft.ratis.Members;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadRoundTest {
  private static final long LEADER = 1;
  private static final long TERM = 7;
  private static final long COMMITTED = 40;

  private final Map<Long, CompletableFuture<Long>> questions = new HashMap<>();

  private static List<Peer> voters(long... ids) {
    return LongStream.of(ids)
        .mapToObj(id -> new Peer(id, "10.0.0." + id + ":2380", Peer.Role.VOTER))
        .toList();
  }

  private static Members stable(List<Peer> peers) {
    return new Members(0, peers, List.of(), 0);
  }

  private CompletableFuture<Long> question(long id) {
    return questions.computeIfAbsent(id, _ -> new CompletableFuture<>());
  }

  private CompletableFuture<Long> index(Members members, ReadRound.Reader reader) {
    var view = new ReadRound.View(TERM, COMMITTED, members);
    return ReadRound.index(LEADER, view, reader, this::question);
  }

  @Test
  void leaderAndRequestingFollowerFormMajorityOfThreeVoters() {
    var index = index(stable(voters(1, 2, 3)), new ReadRound.Reader(2, TERM));

    assertThat(index).isCompletedWithValue(COMMITTED);
    assertThat(questions).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {0, TERM - 1, TERM + 1})
  void requesterInAnotherTermDoesNotCountTowardsMajority(long term) {
    var index = index(stable(voters(1, 2, 3)), new ReadRound.Reader(2, term));

    question(2).complete(0L);
    question(3).complete(0L);

    assertThat(index).isCompletedExceptionally();
  }

  @Test
  void learnerDoesNotCountTowardsMajority() {
    List<Peer> peers = new ArrayList<>(voters(1, 2, 3));
    peers.add(new Peer(4, "10.0.0.4:2380", Peer.Role.LEARNER));

    assertThat(index(stable(peers), new ReadRound.Reader(4, TERM))).isNotDone();
  }

  @Test
  void requestingFollowerCountsOnlyOnceTowardsMajority() {
    var index = index(stable(voters(1, 2, 3, 4, 5)), new ReadRound.Reader(2, TERM));

    question(2).complete(TERM);
    assertThat(index).isNotDone();

    question(5).complete(TERM);
    assertThat(index).isCompletedWithValue(COMMITTED);
  }

  @Test
  void readDuringMembershipChangeAlsoNeedsMajorityOfOldVoters() {
    var changing = new Members(30, voters(1, 2, 4), voters(1, 2, 3), 0);

    var index = index(changing, new ReadRound.Reader(4, TERM));
    assertThat(index).isNotDone();

    question(3).complete(TERM);
    assertThat(index).isCompletedWithValue(COMMITTED);
  }
}
