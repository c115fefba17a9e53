package dev.rowan.it.runbooks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Causes each failure of a quorum, and repairs it by following the documented steps. */
@Suite.Quorum
final class RunbooksIT {
  /** The steps that the tests have followed, and the number of tests that have ended. */
  private static final Set<Runbooks.Step> followed = new HashSet<>();

  private static int ended;

  private final Path credentials = Server.newDirectory("credentials");
  private final Machine a = new Machine("a", "10.0.0.1", credentials);
  private final Machine b = new Machine("b", "10.0.0.2", credentials);
  private final Machine c = new Machine("c", "10.0.0.3", credentials);
  private final List<Machine> machines = List.of(a, b, c);
  private final Runbooks runbooks;
  private final Operator operator;

  /** The keys that every member must have, with their revisions. */
  private final List<KeyValue> written = new ArrayList<>();

  RunbooksIT() throws IOException {
    runbooks = Runbooks.read();
    operator = new Operator(runbooks, machines);
    Matcher certificates =
        Pattern.compile("(?s)```sh\n(.*?)```")
            .matcher(Files.readString(Path.of("../docs/start.md")));
    assertThat(certificates.find()).isTrue();
    operator.shell("cd " + credentials.toAbsolutePath() + "\n" + certificates.group(1));
  }

  @AfterEach
  void stopAll() {
    machines.forEach(Machine::close);
    followed.addAll(operator.followed());
    ended++;
  }

  @AfterAll
  static void everyStepHasBeenFollowed() throws IOException {
    long tests =
        Stream.of(RunbooksIT.class.getDeclaredMethods())
            .filter(method -> method.isAnnotationPresent(Test.class))
            .count();
    if (ended == tests) {
      assertThat(followed).containsExactlyInAnyOrderElementsOf(Runbooks.read().steps());
    }
  }

  private void startQuorum() throws IOException {
    List<ServerProcess> started = new ArrayList<>();
    for (Machine machine : machines) {
      machine.write(runbooks.file());
      machine.set("ETCD_INITIAL_CLUSTER_STATE=new");
      started.add(machine.start());
      machine.write(runbooks.file());
    }
    started.forEach(ServerProcess::awaitReady);
    write();
  }

  @Test
  void membersAreUpgraded() throws IOException {
    startQuorum();

    operator.follow("upgrade", a);

    assertQuorumHealthy();
  }

  @Test
  void oneServerGrows() throws IOException {
    a.write(
        runbooks.file().stream()
            .filter(line -> !line.matches("ETCD_(NAME|DATA_DIR|\\w*(PEER|CLUSTER)\\w*)=.*"))
            .toList());
    a.start().awaitReady();
    write();
    assertThatThrownBy(
            () -> operator.shell(b.localize("etcdctl member add b --peer-urls=http://IP:2380")))
        .hasMessageContaining("--initial-cluster");

    operator.follow("from-one-member-to-three", a);
    assertQuorumHealthy();
  }

  @Test
  void aMemberIsDown() throws IOException {
    startQuorum();
    c.server().process().kill();

    c.start().awaitReady();
    assertQuorumHealthy();
  }

  @Test
  void aMemberHasADamagedLog() throws IOException {
    startQuorum();
    c.server().process().kill();
    Path file;
    try (Stream<Path> files = Files.walk(c.data().resolve("raft/log"))) {
      file =
          files
              .filter(each -> each.toString().contains("/log_"))
              .sorted()
              .findFirst()
              .orElseThrow();
    }
    try (RandomAccessFile log = new RandomAccessFile(file.toFile(), "rw")) {
      log.seek(16);
      log.writeBytes("damaged");
    }
    ServerProcess rejected = c.start();
    assertThat(rejected.awaitExit()).isEqualTo(1);
    assertThat(rejected.log()).contains(String.valueOf(file.getFileName()));

    operator.follow("replace-a-lost-member", c);
    assertQuorumHealthy();
  }

  @Test
  void theMajorityIsLostAndThenAllMembers() throws IOException {
    startQuorum();
    b.server().process().kill();
    c.server().process().kill();

    operator.follow("when-the-majority-is-permanently-lost", a);

    assertQuorumHealthy();
    allMembersAreLost();
  }

  /**
   * Simulates the loss of all members. The last write is expected to be lost too, because it isn't
   * in the backup, which was taken from the last surviving member.
   */
  private void allMembersAreLost() throws IOException {
    machines.forEach(machine -> machine.server().process().kill());
    written.removeLast();

    operator.follow("restore-a-quorum", a);
    assertQuorumHealthy();
  }

  @Test
  void aMemberMoves() throws IOException {
    startQuorum();
    c.server().process().kill();
    c.moveTo("10.0.0.9");

    operator.follow("change-a-members-address", c);
    assertQuorumHealthy();
  }

  @Test
  void theMembersChangeToTls() throws IOException {
    startQuorum();
    for (Runbooks.Step step : runbooks.of("change-to-tls").reversed()) {
      String undo =
          step.text()
              .replace("https", "http")
              .replace("=true", "=false")
              .replaceAll("=/run/credentials/[^`]*", "=");
      operator.followStep(undo, a);
    }
    assertThat(operator.shell("etcdctl member list")).contains(a.localize("http://IP:2380"));

    operator.follow("change-to-tls", a);
    assertQuorumHealthy();
    for (Machine machine : machines) {
      assertThat(operator.shell("etcdctl member list"))
          .contains(machine.localize("https://IP:2380"));
    }
  }

  /**
   * Asserts that the quorum has three running members, that each stores all keys, and that a write
   * succeeds.
   */
  private void assertQuorumHealthy() {
    for (Machine machine : machines) {
      try (Client client = machine.server().client()) {
        assertThat(client.kv().range(Requests.all().build()).getKvsList())
            .as("keys at %s", machine.name())
            .containsExactlyInAnyOrderElementsOf(written);
      }
    }
    String members = operator.shell("etcdctl member list");
    assertThat(members.lines()).hasSize(3);
    for (Machine machine : machines) {
      assertThat(members)
          .containsPattern(
              machine.localize("started, NAME, https?://IP:2380, https://IP:2379, false"));
    }
    write();
  }

  private void write() {
    String key = "key-" + written.size();
    try (Client client = a.server().client()) {
      client.kv().put(Requests.put(key, "value").build());
      written.add(client.kv().range(Requests.get(key).build()).getKvs(0));
    }
  }
}
