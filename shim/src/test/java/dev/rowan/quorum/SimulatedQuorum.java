package dev.rowan.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.MemberAnswer;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.quorum.QuorumConfig.Start;
import dev.rowan.quorum.SimulatedMember.Serving;
import dev.rowan.raft.LogPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One drawn history of a quorum, with an operator and a client. It checks these promises:
 *
 * <ol>
 *   <li>Every read has every acknowledged write. Only a forced recovery may lose writes, and only
 *       those that its survivor never showed.
 *   <li>No member ends by itself, unless it was removed.
 *   <li>A running majority has a leader, or logs the runbook. That runbook loses nothing.
 * </ol>
 *
 * <p>The seed draws the steps. Threads and sockets are real, so a seed may take another course.
 */
final class SimulatedQuorum {

  private static final int STEPS = 14;
  private static final int MEMBERS_MAX = 5;
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  /** Answers that leave open whether a change was made. */
  private static final Set<String> UNKNOWN = Set.of("TIMED_OUT", "INTERNAL");

  private final long seed;
  private final Random random;
  private final Path folder;
  private final List<String> steps = new ArrayList<>();

  /** Every member that ever existed, with its id. */
  private final Map<SimulatedMember, Long> ids = new LinkedHashMap<>();

  /** The members as the operator knows them. True for a voter. */
  private Map<SimulatedMember, Boolean> members = new LinkedHashMap<>();

  /** The members if the last change was made. Differs while its outcome is unknown. */
  private Map<SimulatedMember, Boolean> perhaps = members;

  /** Members that a forced recovery gave up. Their answers promise nothing. */
  private final Set<SimulatedMember> lost = new HashSet<>();

  private final List<LogRow> acknowledged = new ArrayList<>();

  /** The newest revision that each member has shown. */
  private final Map<SimulatedMember, Long> shown = new HashMap<>();

  private int runbooks;

  private SimulatedQuorum(long seed, Path folder) {
    this.seed = seed;
    this.folder = folder;
    random = new Random(new Random(seed).nextLong());
  }

  /** Runs a history, and returns how often it needed the runbook. */
  static int run(long seed, Path folder) throws Exception {
    SimulatedQuorum quorum = new SimulatedQuorum(seed, folder);
    try {
      quorum.run();
      return quorum.runbooks;
    } catch (AssertionError | RuntimeException e) {
      String states =
          quorum.known().stream().map(SimulatedMember::state).collect(Collectors.joining("\n"));
      throw new AssertionError(
          "history %d: %s%n%s%n%s".formatted(seed, quorum.steps, e, states), e);
    } finally {
      for (SimulatedMember member : quorum.ids.keySet()) {
        member.crash();
        member.proxy.close();
      }
    }
  }

  private void run() throws Exception {
    for (int count = random.nextInt(4) == 0 ? 1 : 3; count > 0; count--) {
      SimulatedMember member = create();
      ids.put(member, member.firstId);
      members.put(member, true);
    }
    members.keySet().forEach(member -> member.start(Start.NEW, cluster(member)));
    settle(members.keySet());
    for (int i = 0; i < STEPS; i++) {
      step();
      checkNoneEnded();
    }
    settle(majority());
    settle(known());
  }

  private void step() throws Exception {
    switch (random.nextInt(17)) {
      case 0, 1 -> writes();
      case 2 -> read(any(ids.keySet(), member -> !lost.contains(member)));
      case 3, 4 -> crash(any(known(), SimulatedMember::runs));
      case 5 -> start(any(ids.keySet(), member -> !member.runs()));
      case 6 -> cut(any(known(), SimulatedMember::runs));
      case 7 -> moveLeader();
      case 8, 9 -> add();
      case 10, 11 -> promote();
      case 12 -> remove();
      case 13 -> recoverOrReturn();
      case 14 -> replaceWhileOneIsDown();
      default -> settle(majority());
    }
  }

  private SimulatedMember create() throws IOException {
    // Without the check, a voter can miss a change, and only the runbook helps.
    boolean strict = seed % 4 != 0;
    return new SimulatedMember("m" + (ids.size() + 1), folder, "history-" + seed, strict);
  }

  private List<SimulatedMember> known() {
    return Stream.concat(members.keySet().stream(), perhaps.keySet().stream()).distinct().toList();
  }

  /** The value of a member's --initial-cluster. */
  private List<QuorumConfig.Member> cluster(SimulatedMember self) {
    return Stream.concat(members.keySet().stream(), Stream.of(self))
        .distinct()
        .map(SimulatedMember::listed)
        .toList();
  }

  /** Always takes one draw, so that later draws depend on the seed alone. */
  private @Nullable SimulatedMember any(
      Collection<SimulatedMember> among, Predicate<SimulatedMember> wanted) {
    List<SimulatedMember> found = among.stream().filter(wanted).toList();
    int drawn = random.nextInt(Integer.MAX_VALUE);
    return found.isEmpty() ? null : found.get(drawn % found.size());
  }

  private static @Nullable SimulatedMember leader(Collection<SimulatedMember> among) {
    return among.stream().filter(SimulatedMember::leads).findFirst().orElse(null);
  }

  private void start(@Nullable SimulatedMember member) {
    if (member != null) {
      steps.add("start " + member);
      member.start(Start.JOIN, cluster(member));
    }
  }

  private void crash(@Nullable SimulatedMember member) throws InterruptedException {
    if (member != null && member.runs()) {
      steps.add("crash " + member);
      member.crash();
    }
  }

  /** Cuts a member off, in one direction or in both. */
  private void cut(@Nullable SimulatedMember member) throws IOException {
    boolean both = random.nextBoolean();
    if (member != null) {
      steps.add((both ? "isolate " : "cut the way to ") + member);
      for (SimulatedMember other : ids.keySet()) {
        member.proxy.cut(ids.get(other));
        if (both) {
          other.proxy.cut(ids.get(member));
        }
      }
    }
  }

  private void moveLeader() {
    SimulatedMember leader = leader(known());
    SimulatedMember next = any(known(), member -> member.serving() != null && !member.leads());
    Serving serving = leader == null ? null : leader.serving();
    if (serving != null && next != null) {
      steps.add("move the leader to " + next);
      CompletableFuture<Void> moved = serving.log().member().transferLeadership(ids.get(next));
      until("the transfer ends", () -> moved.isDone() || !leader.runs());
    }
  }

  private void writes() {
    int count = 1 + random.nextInt(16);
    int done = 0;
    while (done < count && write(leader(known()))) {
      done++;
    }
    steps.add("write " + done + " of " + count);
  }

  /** Returns whether the write was acknowledged. */
  private boolean write(@Nullable SimulatedMember member) {
    Serving serving = member == null ? null : member.serving();
    if (serving == null) {
      return false;
    }
    Batches batches = new Batches(serving.log().machine().head());
    LogRow row = batches.put(member + "/" + steps.size(), "v".repeat(300));
    try {
      serving.log().append(batches.next(row));
    } catch (LogException | IllegalStateException e) {
      return false;
    }
    if (!lost.contains(member)) {
      assertThat(row.revision()).as("a write's revision").isGreaterThan(newestRevision());
      acknowledged.add(row);
      shown.put(member, row.revision());
    }
    return true;
  }

  private long newestRevision() {
    return acknowledged.isEmpty() ? 1 : acknowledged.getLast().revision();
  }

  /** Reads all acknowledged writes, and returns whether the member answered. */
  private boolean read(@Nullable SimulatedMember member) {
    Found found = found(member);
    if (found != null) {
      assertThat(found.head.revision())
          .as("the revision that %s reads", member)
          .isGreaterThanOrEqualTo(newestRevision());
      assertThat(found.rows).as("acknowledged writes at %s", member).isEqualTo(acknowledged);
      shown.put(member, found.head.revision());
    }
    return found != null;
  }

  private record Found(Head head, @Nullable List<@Nullable LogRow> rows) {}

  private @Nullable Found found(@Nullable SimulatedMember member) {
    Serving serving = member == null ? null : member.serving();
    long[] rows = acknowledged.stream().mapToLong(LogRow::id).toArray();
    try {
      return serving == null
          ? null
          : new Found(serving.log().head(), serving.log().rows(rows, Long.MAX_VALUE));
    } catch (LogException | IllegalStateException e) {
      return null;
    }
  }

  private void checkNoneEnded() {
    for (SimulatedMember member : members.keySet()) {
      Throwable failure = member.failure();
      if (failure != null && member.joined() && perhaps.containsKey(member)) {
        throw new AssertionError(member + " ended: " + failure, failure);
      }
    }
  }

  private void add() throws Exception {
    boolean learner = random.nextBoolean();
    if (known().size() >= MEMBERS_MAX) {
      remove();
      return;
    }
    SimulatedMember added = create();
    ids.put(added, random.nextLong() | 1);
    Member member =
        Member.newBuilder()
            .setId(ids.get(added))
            .addPeerUrls(added.url())
            .setLearner(learner)
            .build();
    change(
        (learner ? "add learner " : "add ") + added,
        MemberChange.newBuilder().setAdd(member).setLearnersMax(2),
        added,
        !learner);
    if (members.containsKey(added)) {
      start(added);
      // Raft adds it as a learner in two entries, and promotes it in two more.
      disturbAfter(leader(known()), random.nextInt(8), () -> false);
    }
  }

  private void promote() throws Exception {
    SimulatedMember learner = any(members.keySet(), member -> !members.get(member));
    if (learner != null) {
      MemberChange.Builder change = MemberChange.newBuilder().setPromote(ids.get(learner));
      change("promote " + learner, change, learner, true);
    }
  }

  private void remove() throws Exception {
    SimulatedMember gone = Objects.requireNonNull(any(members.keySet(), member -> true));
    change("remove " + gone, MemberChange.newBuilder().setRemove(ids.get(gone)), gone, null);
    if (random.nextBoolean() && !known().contains(gone)) {
      crash(gone);
    }
  }

  /**
   * @param votes whether the member votes after the change; null if it is no member then
   */
  private void change(
      String step, MemberChange.Builder change, SimulatedMember changed, @Nullable Boolean votes)
      throws Exception {
    SimulatedMember leader = leader(known());
    Serving serving = leader == null ? null : leader.serving();
    if (serving == null || !perhaps.equals(members)) {
      return;
    }
    steps.add(step);
    perhaps = new LinkedHashMap<>(members);
    perhaps.compute(changed, (member, before) -> votes);
    CompletableFuture<ByteString> answer =
        serving.members().decide(change.setToken(random.nextLong() | 1).build().toByteString());
    disturbAfter(leader, 1 + random.nextInt(6), answer::isDone);
    until("the change is answered", () -> answer.isDone() || !leader.runs());
    if (answer.state() == CompletableFuture.State.SUCCESS) {
      answered(answer.resultNow());
    }
  }

  private void answered(ByteString bytes) throws InvalidProtocolBufferException {
    MemberAnswer answer = MemberAnswer.parseFrom(bytes);
    steps.add(answer.hasMembers() ? "done" : answer.getRefusal());
    if (answer.hasMembers()) {
      members = perhaps;
    } else if (!UNKNOWN.contains(answer.getRefusal())) {
      perhaps = members;
    }
  }

  /** Crashes or cuts off a member once a leader's log has grown, if that happens soon. */
  private void disturbAfter(@Nullable SimulatedMember leader, int entries, Callable<Boolean> over)
      throws Exception {
    SimulatedMember victim = any(known(), member -> true);
    boolean crashes = random.nextBoolean();
    Serving serving = leader == null ? null : leader.serving();
    if (serving == null) {
      return;
    }
    long wanted = serving.log().member().status().lastIndex() + entries;
    Callable<Boolean> grown = () -> serving.log().member().status().lastIndex() >= wanted;
    if (soon(Duration.ofSeconds(1), () -> grown.call() || over.call()) && grown.call()) {
      steps.add("after " + entries + " entries");
      if (crashes) {
        crash(victim);
      } else {
        cut(victim);
      }
    }
  }

  /** A voter misses changes of the members, and returns when the leader has gone. */
  private void replaceWhileOneIsDown() throws Exception {
    SimulatedMember absent = any(known(), member -> member.runs() && !member.leads());
    crash(absent);
    add();
    settle(majority());
    promote();
    remove();
    crash(leader(known()));
    start(absent);
    settle(majority());
  }

  private void recoverOrReturn() throws Exception {
    if (lost.isEmpty() || random.nextBoolean()) {
      recover();
    }
    if (random.nextInt(4) > 0) {
      lostMembersReturn();
    }
  }

  /** Gives up all members but one, which may have missed writes and elections. */
  private void recover() throws Exception {
    SimulatedMember survivor =
        any(members.keySet(), member -> member.joined() && perhaps.containsKey(member));
    if (survivor == null) {
      return;
    }
    crash(survivor);
    for (int moves = random.nextInt(4); moves > 0; moves--) {
      var _ = soon(Duration.ofSeconds(1), () -> leader(known()) != null);
      moveLeader();
    }
    acknowledged.removeIf(row -> row.revision() > shown.getOrDefault(survivor, 0L));
    assertThat(force(survivor)).as("%s continues: %s", survivor, survivor.failure()).isTrue();
    writes();
  }

  /** Returns false if the member refuses to continue alone. */
  private boolean force(SimulatedMember survivor) throws Exception {
    for (SimulatedMember member : ids.keySet()) {
      crash(member);
    }
    steps.add("force " + survivor);
    survivor.start(Start.FORCE_NEW, cluster(survivor));
    until("the survivor serves", () -> read(survivor) || !survivor.runs());
    if (!survivor.runs()) {
      return false;
    }
    lost.addAll(ids.keySet());
    lost.remove(survivor);
    members = new LinkedHashMap<>(Map.of(survivor, true));
    perhaps = members;
    return true;
  }

  /** The lost members boot with their old data, and write if they elect a leader. */
  private void lostMembersReturn() throws Exception {
    List<SimulatedMember> returning = ids.keySet().stream().filter(lost::contains).toList();
    SimulatedMember survivor = any(known(), SimulatedMember::runs);
    if (random.nextBoolean()) {
      crash(survivor);
    }
    ids.keySet().forEach(member -> member.proxy.join());
    returning.stream().filter(SimulatedMember::joined).forEach(this::start);
    var _ = soon(Duration.ofSeconds(1), () -> leader(returning) != null);
    for (int left = random.nextInt(24); left > 0 && write(leader(returning)); ) {
      left--;
    }
    start(survivor);
  }

  /** The members that run, and as few others as make a majority. */
  private List<SimulatedMember> majority() {
    List<SimulatedMember> down = new ArrayList<>(known());
    List<SimulatedMember> up =
        new ArrayList<>(down.stream().filter(SimulatedMember::runs).toList());
    down.removeAll(up);
    Collections.shuffle(down, new Random(random.nextLong()));
    while (!down.isEmpty() && !(isMajority(up, members) && isMajority(up, perhaps))) {
      up.add(down.removeLast());
    }
    return up;
  }

  private boolean isMajority(List<SimulatedMember> up, Map<SimulatedMember, Boolean> list) {
    long running =
        up.stream()
            .filter(member -> member.joined() && list.getOrDefault(member, false))
            .filter(perhaps::containsKey)
            .count();
    return running > Collections.frequency(list.values(), true) / 2;
  }

  /** Mends all links and starts these members. They must serve, if need be by the runbook. */
  private void settle(Collection<SimulatedMember> up) throws Exception {
    steps.add("settle " + up);
    ids.keySet().forEach(member -> member.proxy.join());
    try (Runbooks logged = new Runbooks()) {
      until(
          "a running majority has a leader or logs the runbook",
          () -> {
            keepRunning(up);
            return write(leader(up)) || allName(logged, up);
          });
      if (allName(logged, up) && !write(leader(up))) {
        followRunbook(logged, up);
      }
    }
    until("the leader lists the members", this::learnMembers);
    for (SimulatedMember member : up) {
      if (members.containsKey(member)) {
        until(
            member + " serves",
            () -> {
              keepRunning(List.of(member));
              return read(member);
            });
      }
    }
  }

  private void keepRunning(Collection<SimulatedMember> up) {
    checkNoneEnded();
    up.stream()
        .filter(member -> member.failure() == null || !member.joined())
        .forEach(member -> member.start(Start.JOIN, cluster(member)));
  }

  private boolean allName(Runbooks logged, Collection<SimulatedMember> up) {
    List<SimulatedMember> waiting =
        up.stream().filter(member -> member.joined() && member.runs()).toList();
    return !waiting.isEmpty()
        && waiting.stream().allMatch(member -> logged.lastEntry(ids.get(member)) != null);
  }

  /** Continues with the member that has the newest entry, or with the next if that refuses. */
  private void followRunbook(Runbooks logged, Collection<SimulatedMember> up) throws Exception {
    steps.add("runbook");
    runbooks++;
    List<SimulatedMember> newestFirst =
        up.stream()
            .filter(member -> logged.lastEntry(ids.get(member)) != null)
            .sorted(
                Comparator.comparing(
                    member -> logged.lastEntry(ids.get(member)),
                    Comparator.comparingLong(LogPosition::term)
                        .thenComparingLong(LogPosition::index)
                        .reversed()))
            .toList();
    for (SimulatedMember member : newestFirst) {
      if (force(member)) {
        return;
      }
    }
    throw new AssertionError("no member continues");
  }

  /** Finds out whether the last change was made. Returns false if no leader answers. */
  private boolean learnMembers() {
    SimulatedMember leader = leader(known());
    Serving serving = leader == null ? null : leader.serving();
    if (serving == null || !read(leader)) {
      return false;
    }
    Map<SimulatedMember, Boolean> listed = new LinkedHashMap<>();
    ids.forEach((member, id) ->
        serving.log().machine().members().members().stream()
            .filter(one -> one.getId() == id)
            .forEach(one -> listed.put(member, !one.getLearner())));
    assertThat(listed).as("the members").isIn(members, perhaps);
    members = listed;
    perhaps = listed;
    return true;
  }

  private static void until(String promise, Callable<Boolean> condition) {
    assertThat(soon(PATIENCE, condition)).as(promise).isTrue();
  }

  private static boolean soon(Duration atMost, Callable<Boolean> condition) {
    try {
      await()
          .dontCatchUncaughtExceptions()
          .pollInSameThread()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(atMost.equals(PATIENCE) ? 10 : 1))
          .atMost(atMost)
          .until(condition);
      return true;
    } catch (ConditionTimeoutException e) {
      return false;
    }
  }
}
