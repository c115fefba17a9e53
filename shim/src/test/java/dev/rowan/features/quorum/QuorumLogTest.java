package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RevisionLogContract;
import dev.rowan.features.quorum.forward.CommandRelay;
import dev.rowan.features.quorum.members.Membership;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the revision log contract against a one-member quorum. */
@Suite.Ci
final class QuorumLogTest extends RevisionLogContract<RevisionLog> {
  private static final long CLUSTER = 0x77;
  private static final int PORT = Ports.free();

  @TempDir Path directory;
  private final CommandRelay relay = new CommandRelay(1, () -> ByteString.EMPTY);

  @Override
  public RevisionLog open() throws LogException {
    try {
      return QuorumLog.open(
          directory.resolve("rowan.db"), config(CLUSTER), new Membership(List.of()), relay, relay);
    } catch (RaftException e) {
      throw new AssertionError(e);
    }
  }

  private RaftConfig config(long clusterId) {
    return config(clusterId, RaftConfig.Limits.DEFAULT);
  }

  private RaftConfig config(long clusterId, RaftConfig.Limits limits) {
    return new RaftConfig(
        clusterId,
        1,
        directory.resolve("raft"),
        new InetSocketAddress(InetAddress.getLoopbackAddress(), PORT),
        List.of(new Peer(1, "127.0.0.1:" + PORT, Peer.Role.VOTER)),
        RaftConfig.Start.NEW,
        RaftConfig.Timing.DEFAULT,
        limits,
        null);
  }

  /**
   * The batch is split into several entries, which together exceed the limit on pending proposals.
   */
  @Test
  void batchLargerThanPendingProposalLimitIsAppended() throws Exception {
    log.close();
    RaftConfig.Limits small = new RaftConfig.Limits(1 << 16, 100, 1 << 18, 1_000, 100, 1 << 20);
    log =
        QuorumLog.open(
            directory.resolve("rowan.db"),
            config(CLUSTER, small),
            new Membership(List.of()),
            relay,
            relay);
    Head before = log.head();
    List<LogRow> rows =
        IntStream.range(0, 80).mapToObj(i -> batches.put("k" + i, "v".repeat(10_000))).toList();
    Batch large = batches.next(rows);

    log.append(large);

    assertThat(log.head()).isEqualTo(batches.head());
    assertThat(log.changesSince(before, 1_000).rows()).hasSize(80);
  }

  @Test
  void batchBasedOnStaleLogHeadIsRejectedAsConflict() throws LogException {
    Head before = log.head();
    log.append(batches.next(batches.put("a", "1")));
    Batch late = new Batches(before).next(new Batches(before).put("b", "1"));

    assertThatThrownBy(() -> log.append(late)).isInstanceOf(LogException.Conflict.class);

    assertThat(log.head()).isEqualTo(batches.head());
  }

  @Test
  void fileOfAnotherClusterIsRejected() {
    log.close();

    assertThatThrownBy(() ->
            QuorumLog.open(
                directory.resolve("rowan.db"), config(9), new Membership(List.of()), relay, relay))
        .isInstanceOf(LogException.Conflict.class)
        .hasMessageContaining(
            "belongs to cluster 0000000000000077, but this member belongs to cluster");
  }
}
