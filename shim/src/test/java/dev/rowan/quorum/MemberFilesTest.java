package dev.rowan.quorum;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.Head;
import dev.rowan.harness.Folders;
import dev.rowan.harness.Suite;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.MemberAnswer;
import dev.rowan.proto.rowanpb.MemberChange;
import dev.rowan.quorum.QuorumConfig.Start;
import dev.rowan.quorum.SimulatedMember.Serving;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member with lost or outdated files recovers or refuses to start, and never serves alone. */
@Suite.Ci
final class MemberFilesTest {

  @TempDir Path folder;
  private final List<SimulatedMember> members = new ArrayList<>();

  private interface Damage {
    void to(Path file) throws IOException;
  }

  @AfterEach
  void stopAll() throws Exception {
    crash(members);
    for (SimulatedMember member : members) {
      member.proxy.close();
    }
  }

  /** The older copy is from the time when the first member was alone, in the same term. */
  @TestFactory
  @Suite.Quorum
  Stream<DynamicTest> eachFileIsDeletedEmptiedOrOld() throws Exception {
    SimulatedMember first = create();
    start(Start.NEW, members);
    write(3);
    Folders.copy(first.folder, folder.resolve("alone"));
    grow();
    grow();
    write(20);
    first.crash();
    Head newest = write(1);
    crash(members);
    Folders.copy(folder.resolve("members"), folder.resolve("whole"));

    List<DynamicTest> cases = new ArrayList<>();
    for (Path name : files(first.folder)) {
      Path old = folder.resolve("alone").resolve(name);
      cases.add(damaged("deleted", name, Files::delete, newest));
      cases.add(damaged("empty", name, file -> Files.write(file, new byte[0]), newest));
      if (Files.exists(old)) {
        cases.add(damaged("old", name, file -> Files.copy(old, file, REPLACE_EXISTING), newest));
      }
    }
    assertThat(cases).hasSizeGreaterThan(12);
    return cases.stream();
  }

  private DynamicTest damaged(String how, Path name, Damage damage, Head newest) {
    return DynamicTest.dynamicTest(
        how + " " + name.getFileName(),
        () -> {
          crash(members);
          Folders.delete(folder.resolve("members"));
          Folders.copy(folder.resolve("whole"), folder.resolve("members"));
          damage.to(members.getFirst().folder.resolve(name));
          recoversOrRefuses(members.getFirst(), newest);
        });
  }

  private void recoversOrRefuses(SimulatedMember member, Head newest) {
    try (Runbooks logged = new Runbooks()) {
      start(Start.JOIN, List.of(member));
      until(() ->
          !member.runs() || member.serving() != null || logged.lastEntry(member.firstId) != null);
    }
    assertThat(member.serving()).as("serves alone").isNull();
    if (member.runs()) {
      start(Start.JOIN, members);
      until(() -> serving(member).log().head().equals(newest));
    } else {
      assertThat(member.failure())
          .isInstanceOf(StartException.class)
          .hasMessageContaining(member.folder.toString());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft-meta", "log_inprogress_"})
  void voterThatWouldForgetItsPromisesRefuses(String prefix) throws Exception {
    for (int i = 0; i < 3; i++) {
      create();
    }
    start(Start.NEW, members);
    write(1);
    crash(members);
    SimulatedMember member = members.getFirst();
    Folders.copy(member.folder, folder.resolve("old"));
    start(Start.NEW, members);
    Head newest = write(1);
    until(() -> serving(member).log().head().equals(newest));
    crash(members);

    for (Path name : files(member.folder)) {
      if (name.endsWith(prefix)) {
        Files.copy(
            folder.resolve("old").resolve(name), member.folder.resolve(name), REPLACE_EXISTING);
      } else if (name.getFileName().toString().matches(prefix + "\\d+")) {
        Files.delete(member.folder.resolve(name));
      }
    }
    start(Start.NEW, List.of(member));

    until(() -> !member.runs());
    assertThat(member.failure()).hasMessageContaining("outdated");
  }

  @Test
  void survivorKeepsItsStoreWhenTheOthersBeginAnother() throws Exception {
    for (int i = 0; i < 3; i++) {
      create();
    }
    SimulatedMember survivor = members.getFirst();
    List<SimulatedMember> others = members.subList(1, 3);
    start(Start.NEW, members);
    Head kept = write(2);
    until(() -> serving(survivor).log().head().equals(kept));
    crash(members);
    others.forEach(member -> Folders.delete(member.folder));
    for (int elections = 0; elections < 6; elections++) {
      crash(others);
      start(Start.NEW, others);
      write(5);
    }

    start(Start.NEW, List.of(survivor));

    until(() -> !survivor.runs());
    assertThat(survivor.failure())
        .hasMessageContainingAll("store differs", "A restart doesn't help");
    crash(others);
    start(Start.FORCE_NEW, List.of(survivor));
    until(() -> serving(survivor).log().head().equals(kept));
  }

  private SimulatedMember create() throws IOException {
    members.add(
        new SimulatedMember("m" + members.size(), folder.resolve("members"), "files", true));
    return members.getLast();
  }

  private void grow() throws Exception {
    SimulatedMember added = create();
    Member member = Member.newBuilder().setId(added.firstId).addPeerUrls(added.url()).build();
    MemberChange add = MemberChange.newBuilder().setToken(added.firstId).setAdd(member).build();
    until(() ->
        MemberAnswer.parseFrom(leader().members().decide(add.toByteString()).get()).hasMembers());
    start(Start.JOIN, List.of(added));
    until(() -> serving(added).log().member().voters().size() == members.size());
  }

  private void start(Start how, List<SimulatedMember> some) {
    List<QuorumConfig.Member> cluster = members.stream().map(SimulatedMember::listed).toList();
    some.forEach(member -> member.start(how, cluster));
  }

  private static void crash(List<SimulatedMember> some) throws InterruptedException {
    for (SimulatedMember member : some) {
      member.crash();
    }
  }

  private Head write(int count) {
    Head[] newest = new Head[1];
    for (int i = 0; i < count; i++) {
      until(() -> {
        QuorumLog log = leader().log();
        Batches batches = new Batches(log.head());
        log.append(batches.next(batches.put("key", "v".repeat(300))));
        newest[0] = batches.head();
        return true;
      });
    }
    return newest[0];
  }

  private Serving leader() {
    return serving(members.stream().filter(SimulatedMember::leads).findFirst().orElseThrow());
  }

  private static Serving serving(SimulatedMember member) {
    return Objects.requireNonNull(member.serving());
  }

  private static List<Path> files(Path root) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      return all.filter(Files::isRegularFile).map(root::relativize).sorted().toList();
    }
  }

  private static void until(Callable<Boolean> condition) {
    await()
        .atMost(MemberGroup.PATIENCE)
        .pollInterval(Duration.ofMillis(5))
        .ignoreExceptions()
        .until(condition);
  }
}
