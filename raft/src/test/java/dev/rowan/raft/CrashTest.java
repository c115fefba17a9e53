package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.ChildJvm;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.raft.member.RaftMembers;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Suite.Ci
class CrashTest {
  private static final int ROUNDS = 3;
  private static final int ACKNOWLEDGED_MIN = 150;

  @TempDir Path directory;

  /** Repeatedly kills all three member processes at the same time while they are writing. */
  @Test
  void acknowledgedWritesSurviveKillingAllMembers() throws Exception {
    int[] ports = new int[3];
    for (int i = 0; i < ports.length; i++) {
      ports[i] = Ports.free();
    }
    Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    for (int round = 0; round < ROUNDS; round++) {
      int before = acknowledged.size();
      List<Process> processes = new ArrayList<>();
      try {
        for (long id = 1; id <= ports.length; id++) {
          processes.add(start(id, "r" + round, ports, acknowledged));
        }
        await()
            .atMost(Cluster.PATIENCE.multipliedBy(4))
            .until(() -> acknowledged.size() - before > ACKNOWLEDGED_MIN);
      } finally {
        processes.forEach(Process::destroyForcibly);
        for (Process process : processes) {
          process.waitFor();
        }
      }
    }

    List<List<String>> texts = reopened(ports);
    Set<String> found = new HashSet<>(texts.getFirst());
    assertThat(acknowledged).hasSizeGreaterThan(ROUNDS * ACKNOWLEDGED_MIN);
    assertThat(found).containsAll(acknowledged);
    assertThat(texts.getFirst()).doesNotHaveDuplicates();
    assertThat(texts.get(1)).isEqualTo(texts.getFirst());
    assertThat(texts.get(2)).isEqualTo(texts.getFirst());
  }

  private Process start(long id, String prefix, int[] ports, Queue<String> acknowledged)
      throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of(Long.toString(id), prefix, directory.toString()));
    for (int port : ports) {
      arguments.add(Integer.toString(port));
    }
    String[] command =
        ChildJvm.command(
            List.of("-Xmx128m"), CrashingMember.class, arguments.toArray(String[]::new));
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    Thread.ofVirtual().start(() -> read(process, acknowledged));
    return process;
  }

  private static void read(Process process, Queue<String> acknowledged) {
    try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.matches("r\\d+-\\d+-\\d+")) {
          acknowledged.add(line);
        }
      }
    } catch (IOException e) {
      // Reading from the process fails when the test kills it, which is expected.
      return;
    }
  }

  /**
   * Commits a final entry and returns its index. It retries, because on a busy machine the first
   * leader may lose its leadership immediately.
   */
  private static long commitLastEntry(List<RaftMember> members) {
    var attempts = new AtomicInteger();
    return await()
        .atMost(Cluster.PATIENCE)
        .ignoreExceptions()
        .until(
            () -> {
              RaftMember leader =
                  members.stream().filter(each -> each.status().leader()).findFirst().orElseThrow();
              ByteString entry = ByteString.copyFromUtf8("last-" + attempts.incrementAndGet());
              return Cluster.get(leader.propose(entry)).index();
            },
            index -> index > 0);
  }

  private List<List<String>> reopened(int[] ports) throws Exception {
    List<RaftMember> members = new ArrayList<>();
    List<Ledger> ledgers = new ArrayList<>();
    try {
      for (long id = 1; id <= ports.length; id++) {
        Ledger ledger = new Ledger(directory.resolve("ledger" + id));
        ledgers.add(ledger);
        members.add(
            RaftMembers.open(
                CrashingMember.config(id, directory, ports),
                ledger,
                (term, leader) -> {},
                new EchoHandler(id)));
      }
      long last = commitLastEntry(members);
      await()
          .atMost(Cluster.PATIENCE)
          .until(() -> ledgers.stream().allMatch(ledger -> ledger.position().index() >= last));
      return ledgers.stream().map(Ledger::texts).toList();
    } finally {
      members.forEach(RaftMember::close);
    }
  }
}
