package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.command.Progress;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveConfig;
import dev.rowan.features.backup.archive.ArchiveImage;
import dev.rowan.features.backup.archive.ArchiveKeys;
import dev.rowan.features.backup.archive.RestoreChain;
import dev.rowan.features.backup.bucket.BucketConfig;
import dev.rowan.features.quorum.QuorumConfig.Start;
import dev.rowan.harness.SmallDisk;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.MemberAddRequest;
import dev.rowan.proto.etcdserverpb.MemberAddResponse;
import dev.rowan.proto.etcdserverpb.MemberPromoteRequest;
import dev.rowan.proto.etcdserverpb.MemberRemoveRequest;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.raft.LogPosition;
import dev.rowan.server.LocalServer;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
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
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One random scenario for a quorum of complete servers, with a simulated operator, a process
 * supervisor and a {@link QuorumClient}. Half of the scenarios run with a backup. A scenario checks
 * these guarantees:
 *
 * <ol>
 *   <li>Every read sees every acknowledged write. Only a forced recovery may lose writes, and only
 *       those that the surviving member never exposed to a client.
 *   <li>A lease expires, but never early.
 *   <li>No member exits on its own, unless it was removed or its disk was full.
 *   <li>A healthy majority accepts writes, even while another member's disk is stalled or full. The
 *       only exceptions are listed in docs/limitations.md, and following their runbook loses no
 *       data.
 *   <li>Every acknowledged write reaches the archive.
 * </ol>
 *
 * <p>The seed determines the steps. Threads and sockets are real, so two runs with the same seed
 * may still differ.
 */
final class SimulatedQuorum {

  private static final int STEPS = 14;
  private static final int MEMBERS_MAX = 5;
  private static final int DISK_MEGABYTES = 512;
  private static final Duration WAIT_MAX = Duration.ofSeconds(40);

  /** The errors that prove that a membership change was not applied. */
  private static final Set<String> REFUSALS =
      Stream.of(
              EtcdError.UNHEALTHY,
              EtcdError.TOO_FEW_MEMBERS,
              EtcdError.TOO_MANY_LEARNERS,
              EtcdError.LEARNER_NOT_READY)
          .map(EtcdError::text)
          .collect(Collectors.toSet());

  private final Random random;
  private final Path directory;
  private final List<String> flags = new ArrayList<>();
  private final List<String> steps = new ArrayList<>();
  private final QuorumClient client = new QuorumClient();

  /** Every member that ever existed. */
  private final List<SimulatedMember> all = new ArrayList<>();

  /** Each member's own disk; null if this scenario doesn't fill disks. */
  private final @Nullable Map<SimulatedMember, SmallDisk> disks;

  /** The members that the operator believes to be in the cluster. The value is true for a voter. */
  private Map<SimulatedMember, Boolean> members = new LinkedHashMap<>();

  /**
   * The members as they would be if the last membership change was applied. This differs from
   * {@code members} while the outcome of that change is unknown.
   */
  private Map<SimulatedMember, Boolean> tentativeMembers = members;

  /**
   * The members that were dropped from the cluster by --force-new-cluster. Their responses provide
   * no guarantees.
   */
  private final Set<SimulatedMember> lost = new HashSet<>();

  /**
   * The archive's directory, or null if there is no backup. It is set to null if a member dropped
   * by --force-new-cluster runs again, because that member may have become the archive's writer.
   */
  private @Nullable Path archive;

  private int runbooks;

  private SimulatedQuorum(long seed, Path directory, boolean fillsDisks) throws IOException {
    this.directory = directory;
    random = new Random(new Random(seed).nextLong());
    disks = fillsDisks ? new HashMap<>() : null;
    flags.add("--initial-cluster-token=history-" + seed);
    flags.add("--max-learners=2");
    // Without --strict-reconfig-check, a voter can miss a membership change. The cluster may then
    // need the manual recovery described in the runbook.
    flags.add("--strict-reconfig-check=" + (random.nextInt(4) != 0));
    if (random.nextBoolean()) {
      archive = Files.createDirectories(directory.resolve("archive"));
      flags.addAll(List.of("--backup-url=" + archive.toUri(), "--backup-interval=200ms"));
    }
  }

  /**
   * Runs one scenario, and returns how many times the cluster had to be recovered by following the
   * runbook.
   */
  static int run(long seed, Path directory, boolean fillsDisks) throws Exception {
    SimulatedQuorum quorum = new SimulatedQuorum(seed, directory, fillsDisks);
    try {
      quorum.run();
      return quorum.runbooks;
    } catch (AssertionError | RuntimeException e) {
      String states =
          quorum.known().stream().map(SimulatedMember::state).collect(Collectors.joining("\n"));
      throw new AssertionError(
          "history %s: %s%n%s%n%s%n%s"
              .formatted(seed, quorum.steps, e, states, quorum.archiveListing()),
          e);
    } finally {
      for (SimulatedMember member : quorum.all) {
        member.close();
      }
      if (quorum.disks != null) {
        quorum.disks.values().forEach(SmallDisk::close);
      }
    }
  }

  private void run() throws Exception {
    for (int count = random.nextInt(4) == 0 ? 1 : 3; count > 0; count--) {
      members.put(create(), true);
    }
    members.keySet().forEach(member -> member.start(Start.NEW, cluster(member)));
    failDisk();
    for (int i = 0; i < STEPS; i++) {
      client.holdLock(pickRandom(known(), member -> member.serving() != null));
      step();
      checkNoneExited();
    }
    settle(majority());
    settle(known());
    until("a lease that nobody renews expires", () -> client.readsNoEvent(leader(known())));
    awaitArchive();
  }

  private void step() throws Exception {
    switch (random.nextInt(20)) {
      case 0, 1 -> writes();
      case 2 -> client.read(pickRandom(all, member -> !lost.contains(member)));
      case 3, 4 -> crash(pickRandom(known(), SimulatedMember::isRunning));
      case 5 -> start(pickRandom(all, member -> !member.isRunning()));
      case 6 -> cut(pickRandom(known(), SimulatedMember::isRunning));
      case 7 -> moveLeader();
      case 8, 9 -> add();
      case 10, 11 -> promote();
      case 12 -> remove();
      case 13 -> recoverOrReturn();
      case 14 -> replaceWhileOneIsDown();
      case 15 -> failDisk();
      case 16 -> killUnderSupervisor();
      case 17 -> client.writeEvent(leader(known()));
      default -> settle(majority());
    }
  }

  private SimulatedMember create() throws IOException {
    SmallDisk disk = disks == null ? null : SmallDisk.mount(DISK_MEGABYTES);
    var member =
        new SimulatedMember(
            "m" + (all.size() + 1), disk == null ? directory : disk.directory(), flags);
    all.add(member);
    if (disks != null) {
      disks.put(member, disk);
    }
    return member;
  }

  private List<SimulatedMember> known() {
    return Stream.concat(members.keySet().stream(), tentativeMembers.keySet().stream())
        .distinct()
        .toList();
  }

  /** Returns the members to list in a member's --initial-cluster. */
  private List<SimulatedMember> cluster(SimulatedMember self) {
    return Stream.concat(members.keySet().stream(), Stream.of(self)).distinct().toList();
  }

  /**
   * Picks a random matching member, or null if there is none. Always consumes one random number, so
   * that later choices depend only on the seed.
   */
  private @Nullable SimulatedMember pickRandom(
      Collection<SimulatedMember> among, Predicate<SimulatedMember> wanted) {
    List<SimulatedMember> found = among.stream().filter(wanted).toList();
    int choice = random.nextInt(Integer.MAX_VALUE);
    return found.isEmpty() ? null : found.get(choice % found.size());
  }

  private static @Nullable SimulatedMember leader(Collection<SimulatedMember> among) {
    return among.stream().filter(SimulatedMember::leads).findFirst().orElse(null);
  }

  private void start(@Nullable SimulatedMember member) {
    if (member != null) {
      steps.add("start " + member);
      archive = lost.contains(member) ? null : archive;
      member.start(Start.JOIN, cluster(member));
    }
  }

  private void crash(@Nullable SimulatedMember member) {
    if (member != null && member.isRunning()) {
      steps.add("crash " + member);
      member.crash();
    }
  }

  private void killUnderSupervisor() {
    SimulatedMember member = pickRandom(known(), SimulatedMember::isRunning);
    crash(member);
    start(member);
  }

  /**
   * Stalls or fills the disk of one voter, usually the leader, and checks that the other members
   * keep accepting writes.
   */
  private void failDisk() throws Exception {
    boolean ofLeader = random.nextInt(3) > 0;
    boolean fills = random.nextBoolean();
    StalledDisk.Part part = List.of(StalledDisk.Part.values()).get(random.nextInt(3));
    settle(known());
    SimulatedMember victim =
        pickRandom(members.keySet(), member -> members.get(member) && member.leads() == ofLeader);
    QuorumLog log = victim == null ? null : victim.log();
    List<SimulatedMember> healthy =
        members.keySet().stream().filter(member -> member != victim).toList();
    if (log == null
        || !isMajority(healthy, members)
        || !holdsWithin(Duration.ofSeconds(3), this::allAgreeOnVoters)) {
      return;
    }
    SmallDisk disk = fills && disks != null ? disks.get(victim) : null;
    if (disk == null) {
      steps.add("stall " + part + " of " + victim);
      client.write(victim);
      try (var _ = new StalledDisk(log, part)) {
        // Pause after the write, so that the sequencer's idle maintenance is the first operation to
        // block on the disk.
        var _ = holdsWithin(Duration.ofMillis(300), () -> false);
        writeDespiteDisk(healthy, () -> {});
      }
    } else {
      steps.add("fill the disk of " + victim);
      disk.shrinkToFit();
      writeDespiteDisk(healthy, () -> victim.start(Start.JOIN, cluster(victim)));
      disk.resize(DISK_MEGABYTES);
      victim.crash();
      start(victim);
    }
  }

  /** Returns whether every member's set of voters matches the operator's list. */
  private boolean allAgreeOnVoters() {
    return members.keySet().stream()
        .map(SimulatedMember::log)
        .allMatch(log -> log != null && log.member().voters().equals(voters(members)));
  }

  private void writeDespiteDisk(List<SimulatedMember> healthy, Runnable supervisor) {
    SimulatedMember voter = healthy.stream().filter(members::get).findFirst().orElseThrow();
    for (int i = 0; i < 20; i++) {
      until(
          "a healthy majority takes writes",
          () -> {
            supervisor.run();
            client.holdLock(voter);
            return client.write(voter);
          });
    }
  }

  /** Partitions a member from the others, in one direction or in both. */
  private void cut(@Nullable SimulatedMember member) throws IOException {
    boolean both = random.nextBoolean();
    if (member != null) {
      steps.add((both ? "isolate " : "cut the way to ") + member);
      for (SimulatedMember other : all) {
        member.proxy.cut(other.id);
        if (both) {
          other.proxy.cut(member.id);
        }
      }
    }
  }

  private void moveLeader() {
    SimulatedMember leader = leader(known());
    SimulatedMember next =
        pickRandom(known(), member -> member.serving() != null && !member.leads());
    QuorumLog log = leader == null ? null : leader.log();
    if (log != null && next != null) {
      steps.add("move the leader to " + next);
      CompletableFuture<Void> moved = log.member().transferLeadership(next.id);
      until("the transfer ends", () -> moved.isDone() || !leader.isRunning());
    }
  }

  private void writes() {
    int count = 1 + random.nextInt(16);
    SimulatedMember member = pickRandom(known(), each -> each.serving() != null);
    int done = 0;
    while (done < count && client.write(member)) {
      done++;
    }
    steps.add("write %s of %s at %s".formatted(done, count, member));
  }

  private void awaitArchive() {
    Path location = archive;
    if (location != null) {
      until(
          "the archive gets every acknowledged write",
          () -> archivedKeys(location).containsAll(client.acknowledged()));
    }
  }

  /** Lists the archive's objects with their ages, which show when each writer was last active. */
  private String archiveListing() {
    Path location = archive;
    if (location == null) {
      return "no archive";
    }
    long now = System.currentTimeMillis();
    try (Stream<Path> files = Files.walk(location)) {
      return files
          .filter(Files::isRegularFile)
          .sorted()
          .map(file ->
              location.relativize(file) + ", " + (now - file.toFile().lastModified()) + " ms old")
          .collect(Collectors.joining("\n"));
    } catch (IOException | UncheckedIOException e) {
      return e.toString();
    }
  }

  private Set<String> archivedKeys(Path location) throws LogException {
    Set<String> keys = new HashSet<>();
    try (Archive opened =
        new ArchiveConfig(new BucketConfig.Directory(location), ArchiveKeys.NONE).open()) {
      RestoreChain chain = RestoreChain.find(opened, null);
      if (chain != null) {
        try (ArchiveImage image =
            ArchiveImage.download(opened, chain, directory, Progress.IGNORED)) {
          image.rows(row -> keys.add(row.key().toStringUtf8()), Progress.IGNORED);
        }
      }
      return keys;
    } catch (IOException e) {
      return Set.of();
    }
  }

  private void checkNoneExited() {
    for (SimulatedMember member : members.keySet()) {
      Throwable failure = member.failure();
      if (failure != null && member.joined() && tentativeMembers.containsKey(member)) {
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
    var request = MemberAddRequest.newBuilder().addPeerURLs(added.url()).setIsLearner(learner);
    change(
        (learner ? "add learner " : "add ") + added,
        stub -> stub.memberAdd(request.build()),
        added,
        !learner);
    if (members.containsKey(added)) {
      start(added);
      // Raft needs two log entries to add the member as a learner, and two more to promote it.
      injectFaultAfter(leader(known()), random.nextInt(8), () -> false);
    }
  }

  private void promote() throws Exception {
    SimulatedMember learner = pickRandom(members.keySet(), member -> !members.get(member));
    if (learner != null) {
      var request = MemberPromoteRequest.newBuilder().setID(learner.id).build();
      change("promote " + learner, stub -> stub.memberPromote(request), learner, true);
    }
  }

  private void remove() throws Exception {
    SimulatedMember gone = Objects.requireNonNull(pickRandom(members.keySet(), member -> true));
    var request = MemberRemoveRequest.newBuilder().setID(gone.id).build();
    change("remove " + gone, stub -> stub.memberRemove(request), gone, null);
    if (random.nextBoolean() && !known().contains(gone)) {
      crash(gone);
    }
  }

  /**
   * Requests a membership change, and may inject a fault while the change is in progress.
   *
   * @param votes whether the member is a voter after the change; null if the change removes it
   */
  private void change(
      String step,
      Function<ClusterGrpc.ClusterFutureStub, Future<?>> change,
      SimulatedMember changed,
      @Nullable Boolean votes)
      throws Exception {
    SimulatedMember leader = leader(known());
    LocalServer serving = leader == null ? null : leader.serving();
    if (serving == null || !tentativeMembers.equals(members)) {
      return;
    }
    steps.add(step);
    tentativeMembers = new LinkedHashMap<>(members);
    tentativeMembers.compute(changed, (member, before) -> votes);
    Future<?> answer = change.apply(ClusterGrpc.newFutureStub(serving.channel()));
    injectFaultAfter(leader, 1 + random.nextInt(6), answer::isDone);
    until("the change is answered", () -> answer.isDone() || !leader.isRunning());
    if (answer.state() == Future.State.SUCCESS) {
      steps.add("done");
      members = tentativeMembers;
      if (answer.resultNow() instanceof MemberAddResponse response) {
        changed.id = response.getMember().getID();
      }
    } else if (answer.state() == Future.State.FAILED) {
      String error = String.valueOf(Status.fromThrowable(answer.exceptionNow()).getDescription());
      steps.add(error);
      tentativeMembers = REFUSALS.contains(error) ? members : tentativeMembers;
    }
  }

  /**
   * Waits up to a second for the leader's log to grow by {@code entries}. If it does, crashes or
   * partitions a random member.
   */
  private void injectFaultAfter(
      @Nullable SimulatedMember leader, int entries, Callable<Boolean> over) throws Exception {
    SimulatedMember victim = pickRandom(known(), member -> true);
    boolean crashes = random.nextBoolean();
    QuorumLog log = leader == null ? null : leader.log();
    if (log == null) {
      return;
    }
    long wanted = log.member().status().lastIndex() + entries;
    Callable<Boolean> grown = () -> log.member().status().lastIndex() >= wanted;
    if (holdsWithin(Duration.ofSeconds(1), () -> grown.call() || over.call()) && grown.call()) {
      steps.add("after " + entries + " entries");
      if (crashes) {
        crash(victim);
      } else {
        cut(victim);
      }
    }
  }

  /**
   * Keeps a voter down during several membership changes, and restarts it after the leader has
   * crashed.
   */
  private void replaceWhileOneIsDown() throws Exception {
    SimulatedMember absent = pickRandom(known(), member -> member.isRunning() && !member.leads());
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

  /**
   * Forces a recovery that abandons all members but one. The survivor may have missed writes and
   * elections.
   */
  private void recover() throws Exception {
    SimulatedMember survivor =
        pickRandom(
            members.keySet(), member -> member.joined() && tentativeMembers.containsKey(member));
    if (survivor == null) {
      return;
    }
    crash(survivor);
    for (int moves = random.nextInt(4); moves > 0; moves--) {
      var _ = holdsWithin(Duration.ofSeconds(1), () -> leader(known()) != null);
      moveLeader();
    }
    client.continueWith(survivor);
    assertThat(force(survivor)).as("%s continues: %s", survivor, survivor.failure()).isTrue();
    writes();
  }

  /** Restarts the survivor with --force-new-cluster. Returns false if it refuses to start. */
  private boolean force(SimulatedMember survivor) throws Exception {
    for (SimulatedMember member : all) {
      crash(member);
    }
    steps.add("force " + survivor);
    survivor.start(Start.FORCE_NEW, cluster(survivor));
    until("the survivor serves", () -> client.read(survivor) || !survivor.isRunning());
    if (!survivor.isRunning()) {
      return false;
    }
    lost.addAll(all);
    lost.remove(survivor);
    members = new LinkedHashMap<>(Map.of(survivor, true));
    tentativeMembers = members;
    // Wait for the archive to catch up. The survivor must take over from the archive's previous
    // writer now, because it is no longer allowed to do so after its next restart.
    until("the survivor takes a write", () -> client.write(survivor));
    awaitArchive();
    return true;
  }

  /**
   * Restarts the members that --force-new-cluster dropped, with their old data. Writes to them if
   * they elect a leader.
   */
  private void lostMembersReturn() throws Exception {
    List<SimulatedMember> returning = all.stream().filter(lost::contains).toList();
    SimulatedMember survivor = pickRandom(known(), SimulatedMember::isRunning);
    if (random.nextBoolean()) {
      crash(survivor);
    }
    all.forEach(member -> member.proxy.heal());
    returning.stream().filter(SimulatedMember::joined).forEach(this::start);
    var _ = holdsWithin(Duration.ofSeconds(1), () -> leader(returning) != null);
    for (int left = random.nextInt(24); left > 0 && client.writeUnchecked(leader(returning)); ) {
      left--;
    }
    start(survivor);
  }

  /** Returns the running members, plus just enough stopped members to form a majority. */
  private List<SimulatedMember> majority() {
    List<SimulatedMember> down = new ArrayList<>(known());
    List<SimulatedMember> up =
        new ArrayList<>(down.stream().filter(SimulatedMember::isRunning).toList());
    down.removeAll(up);
    Collections.shuffle(down, new Random(random.nextLong()));
    while (!down.isEmpty() && !(isMajority(up, members) && isMajority(up, tentativeMembers))) {
      up.add(down.removeLast());
    }
    return up;
  }

  private boolean isMajority(List<SimulatedMember> up, Map<SimulatedMember, Boolean> list) {
    long running =
        up.stream()
            .filter(member -> member.joined() && list.getOrDefault(member, false))
            .filter(tentativeMembers::containsKey)
            .count();
    return running > Collections.frequency(list.values(), true) / 2;
  }

  /**
   * Heals all partitions, starts the given members and checks that they serve requests, following
   * the runbook if necessary.
   */
  private void settle(Collection<SimulatedMember> up) throws Exception {
    steps.add("settle " + up);
    all.forEach(member -> member.proxy.heal());
    try (Runbooks logged = new Runbooks()) {
      until(
          "a running majority takes writes, unless its members disagree about the voters",
          () -> {
            keepRunning(up);
            return client.write(leader(up)) || needsRunbook(logged, up);
          });
      if (needsRunbook(logged, up) && !client.write(leader(up))) {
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
              return client.read(member);
            });
      }
    }
  }

  private void keepRunning(Collection<SimulatedMember> up) {
    checkNoneExited();
    up.stream()
        .filter(member -> member.failure() == null || !member.joined())
        .forEach(member -> member.start(Start.JOIN, cluster(member)));
  }

  /**
   * Returns whether all members have logged that they need manual recovery, and whether the cause
   * is the documented one: a change of voters that is incomplete or that one member has missed.
   */
  private boolean needsRunbook(Runbooks logged, Collection<SimulatedMember> up) {
    List<Runbooks.Report> reports =
        up.stream()
            .filter(member -> member.joined() && member.isRunning())
            .map(member -> logged.report(member.id))
            .toList();
    if (reports.isEmpty() || reports.contains(null)) {
      return false;
    }
    Set<Long> running = reports.stream().map(Runbooks.Report::memberId).collect(Collectors.toSet());
    if (reports.stream().anyMatch(report -> report.lacksOldMajority(running))) {
      return true;
    }
    return Stream.of(members, tentativeMembers)
        .map(SimulatedQuorum::voters)
        .anyMatch(listed -> reports.stream().anyMatch(report -> !report.agreesWith(listed)));
  }

  private static Set<Long> voters(Map<SimulatedMember, Boolean> list) {
    return list.keySet().stream()
        .filter(list::get)
        .map(member -> member.id)
        .collect(Collectors.toSet());
  }

  /**
   * Forces a new cluster from the member with the most up-to-date log. If that member refuses,
   * tries the next one. The manual restores from that member's export instead, which isn't
   * simulated.
   */
  private void followRunbook(Runbooks logged, Collection<SimulatedMember> up) throws Exception {
    steps.add("runbook");
    runbooks++;
    List<SimulatedMember> newestFirst =
        up.stream()
            .filter(member -> logged.report(member.id) != null)
            .sorted(
                Comparator.comparing(
                    member -> logged.report(member.id).last(),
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

  /**
   * Asks the leader whether the last membership change was applied. Returns false if no leader
   * responds.
   */
  private boolean learnMembers() {
    SimulatedMember leader = leader(known());
    QuorumLog log = leader == null ? null : leader.log();
    if (log == null || !client.read(leader)) {
      return false;
    }
    Map<SimulatedMember, Boolean> listed = new LinkedHashMap<>();
    for (SimulatedMember member : all) {
      for (Member one : log.machine().members().members()) {
        if (one.getPeerUrlsList().contains(member.url())) {
          member.id = one.getId();
          listed.put(member, !one.getLearner());
        }
      }
    }
    assertThat(listed).as("the members").isIn(members, tentativeMembers);
    members = listed;
    tentativeMembers = listed;
    return true;
  }

  private static void until(String promise, Callable<Boolean> condition) {
    assertThat(holdsWithin(WAIT_MAX, condition)).as(promise).isTrue();
  }

  private static boolean holdsWithin(Duration atMost, Callable<Boolean> condition) {
    try {
      await()
          .dontCatchUncaughtExceptions()
          .pollInSameThread()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(atMost.equals(WAIT_MAX) ? 10 : 1))
          .atMost(atMost)
          .until(condition);
      return true;
    } catch (ConditionTimeoutException e) {
      return false;
    }
  }
}
