package dev.rowan.features.quorum;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.etcd.StartException;
import dev.rowan.features.quorum.QuorumConfig.Start;
import dev.rowan.harness.Directories;
import dev.rowan.harness.Suite;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.MemberAddRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.store.commit.SmallStore;
import io.grpc.Channel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a member with missing or outdated files either recovers or refuses to start, and
 * never serves requests on its own.
 */
@Suite.Ci
final class MemberFilesTest {

  @TempDir Path directory;
  private final List<SimulatedMember> members = new ArrayList<>();

  private interface Damage {
    void to(Path file) throws IOException;
  }

  @AfterEach
  void stopAll() throws Exception {
    for (SimulatedMember member : members) {
      member.close();
    }
  }

  /**
   * The outdated files were copied earlier in the same Raft term, when the cluster had only one
   * member.
   */
  @TestFactory
  @Suite.Quorum
  Stream<DynamicTest> memberWithMissingEmptyOrStaleFileRecoversOrRefusesToStart() throws Exception {
    SimulatedMember first = create();
    start(Start.NEW, members);
    write(3);
    Directories.copy(first.directory, directory.resolve("alone"));
    grow();
    grow();
    write(20);
    first.crash();
    long newest = write(1);
    crash(members);
    Directories.copy(directory.resolve("members"), directory.resolve("whole"));

    List<DynamicTest> cases = new ArrayList<>();
    for (Path name : files(first.directory)) {
      Path old = directory.resolve("alone").resolve(name);
      cases.add(damaged("deleted", name, Files::delete, newest));
      cases.add(damaged("empty", name, file -> Files.write(file, new byte[0]), newest));
      if (Files.exists(old)) {
        cases.add(damaged("old", name, file -> Files.copy(old, file, REPLACE_EXISTING), newest));
      }
    }
    assertThat(cases).hasSizeGreaterThan(12);
    return cases.stream();
  }

  private DynamicTest damaged(String how, Path name, Damage damage, long newest) {
    return DynamicTest.dynamicTest(
        how + " " + name.getFileName(),
        () -> {
          crash(members);
          Directories.delete(directory.resolve("members"));
          Directories.copy(directory.resolve("whole"), directory.resolve("members"));
          damage.to(members.getFirst().directory.resolve(name));
          recoversOrRefuses(members.getFirst(), newest);
        });
  }

  private void recoversOrRefuses(SimulatedMember member, long newest) {
    try (Runbooks logged = new Runbooks()) {
      start(Start.JOIN, List.of(member));
      until(() ->
          !member.isRunning() || member.serving() != null || logged.report(member.id) != null);
    }
    assertThat(member.serving()).as("serves alone").isNull();
    if (member.isRunning()) {
      start(Start.JOIN, members);
      until(() -> log(member).head().revision() == newest);
    } else {
      assertThat(member.failure())
          .isInstanceOf(StartException.class)
          .hasMessageContaining(member.directory.toString());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft-meta", "log_inprogress_"})
  void voterWithOutdatedVoteOrLogRefusesToStart(String prefix) throws Exception {
    for (int i = 0; i < 3; i++) {
      create();
    }
    start(Start.NEW, members);
    write(1);
    crash(members);
    SimulatedMember member = members.getFirst();
    Directories.copy(member.directory, directory.resolve("old"));
    start(Start.NEW, members);
    long newest = write(1);
    until(() -> log(member).head().revision() == newest);
    crash(members);

    for (Path name : files(member.directory)) {
      if (name.endsWith(prefix)) {
        Files.copy(
            directory.resolve("old").resolve(name),
            member.directory.resolve(name),
            REPLACE_EXISTING);
      } else if (name.getFileName().toString().matches(prefix + "\\d+")) {
        Files.delete(member.directory.resolve(name));
      }
    }
    start(Start.NEW, List.of(member));

    until(() -> !member.isRunning());
    assertThat(member.failure()).hasMessageContaining("outdated");
  }

  @Test
  void memberKeepsItsDataWhenWipedPeersCreateNewStore() throws Exception {
    for (int i = 0; i < 3; i++) {
      create();
    }
    SimulatedMember survivor = members.getFirst();
    List<SimulatedMember> others = members.subList(1, 3);
    start(Start.NEW, members);
    long kept = write(2);
    until(() -> log(survivor).head().revision() == kept);
    crash(members);
    others.forEach(member -> Directories.delete(member.directory));
    for (int elections = 0; elections < 6; elections++) {
      crash(others);
      start(Start.NEW, others);
      write(5);
    }

    start(Start.NEW, List.of(survivor));

    until(() -> !survivor.isRunning());
    assertThat(survivor.failure())
        .hasMessageContainingAll("store differs", "A restart will not help");
    crash(others);
    start(Start.FORCE_NEW, List.of(survivor));
    until(() -> log(survivor).head().revision() == kept);
  }

  private SimulatedMember create() throws IOException {
    members.add(new SimulatedMember("m" + members.size(), directory.resolve("members"), List.of()));
    return members.getLast();
  }

  private void grow() throws Exception {
    SimulatedMember added = create();
    var add = MemberAddRequest.newBuilder().addPeerURLs(added.url()).build();
    until(() -> ClusterGrpc.newBlockingStub(leader()).memberAdd(add).hasMember());
    start(Start.JOIN, List.of(added));
    until(() -> log(added).member().voters().size() == members.size());
  }

  private void start(Start how, List<SimulatedMember> some) {
    some.forEach(member -> member.start(how, members));
  }

  private static void crash(List<SimulatedMember> some) {
    for (SimulatedMember member : some) {
      member.crash();
    }
  }

  /** Writes {@code count} times, and returns the revision of the last write. */
  private long write(int count) {
    PutRequest put = SmallStore.request("key", "v".repeat(300)).build();
    var newest = new AtomicLong();
    for (int i = 0; i < count; i++) {
      until(() -> {
        newest.set(KVGrpc.newBlockingStub(leader()).put(put).getHeader().getRevision());
        return true;
      });
    }
    return newest.get();
  }

  private Channel leader() {
    SimulatedMember leader =
        members.stream().filter(SimulatedMember::leads).findFirst().orElseThrow();
    return Objects.requireNonNull(leader.serving()).channel();
  }

  private static QuorumLog log(SimulatedMember member) {
    return Objects.requireNonNull(member.log());
  }

  private static List<Path> files(Path root) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      return all.filter(Files::isRegularFile).map(root::relativize).sorted().toList();
    }
  }

  private static void until(Callable<Boolean> condition) {
    await()
        .atMost(MemberGroup.WAIT_MAX)
        .pollInterval(Duration.ofMillis(5))
        .ignoreExceptions()
        .until(condition);
  }
}
