package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.StoreInternals;
import dev.rowan.store.commit.SmallStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a quorum of three complete members whose leader is stalled. The leader's sequencer is
 * blocked on disk I/O, but its Raft log still works.
 */
@Suite.Ci
class StalledLeaderTest {
  @TempDir Path directory;
  private final List<Integer> ports = Stream.generate(Ports::free).limit(3).toList();
  private final CountDownLatch disk = new CountDownLatch(1);
  private List<LocalStore> members = List.of();

  private LocalStore open(int port) throws Exception {
    String cluster =
        ports.stream()
            .map(each -> "m" + each + "=http://127.0.0.1:" + each)
            .collect(Collectors.joining(","));
    List<String> flags =
        List.of(
            "--name=m" + port,
            "--data-dir=" + directory.resolve("m" + port),
            "--listen-peer-urls=http://127.0.0.1:" + port,
            "--initial-cluster=" + cluster);
    ServerConfig config = ((Invocation.Serve) CommandLine.parse(flags, Map.of(), false)).config();
    return LocalStore.open(
        new QuorumMode(config, Objects.requireNonNull(config.quorum()), List::of, () -> {}),
        config);
  }

  @BeforeEach
  void start() {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      members =
          ports.stream().map(port -> threads.submit(() -> open(port))).toList().stream()
              .map(Futures::getUnchecked)
              .toList();
    }
  }

  @AfterEach
  void stop() {
    disk.countDown();
    members.forEach(LocalStore::close);
  }

  private static boolean takesAWrite(LocalStore member) {
    return KVGrpc.newBlockingStub(member.local().channel())
        .put(SmallStore.request("a", "1").build())
        .hasHeader();
  }

  @Test
  void majorityAcceptsWritesAndStalledLeaderIsNotReady() {
    await().ignoreExceptions().until(() -> takesAWrite(members.getFirst()));
    LocalStore leader =
        await()
            .until(
                () ->
                    members.stream().filter(each -> each.store().leadership().isLeader()).findAny(),
                Optional::isPresent)
            .orElseThrow();
    LocalStore other = members.get((members.indexOf(leader) + 1) % members.size());
    var stalled = new CompletableFuture<Void>();

    var _ =
        StoreInternals.sequencer(leader.store())
            .runBetweenBatches(() -> {
              stalled.complete(null);
              Uninterruptibles.awaitUninterruptibly(disk);
              return true;
            });
    stalled.join();

    await().ignoreExceptions().until(() -> takesAWrite(other));
    assertThat(leader.isReady()).isFalse();
    disk.countDown();
    await().until(() -> leader.isReady());
  }
}
