package dev.rowan.features.quorum;

import com.google.protobuf.ByteString;
import dev.rowan.features.quorum.forward.CommandRelay;
import dev.rowan.harness.Ports;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.raft.member.RaftMembers;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;

/**
 * A no-op state machine, for tests whose members elect a leader and call each other but replicate
 * no data.
 */
public final class UnreplicatedMembers implements RaftStateMachine {
  private static final long CLUSTER = 77;

  /**
   * The election timeout. It is long so that, even on a slow disk, the target of a leadership
   * transfer wins its election before the old leader campaigns again. The first election doesn't
   * wait for this timeout.
   */
  public static final Duration ELECTION = Duration.ofSeconds(10);

  private static final RaftConfig.Timing TIMING =
      new RaftConfig.Timing(Duration.ofMillis(100), ELECTION, Duration.ofSeconds(30));

  private volatile LogPosition position = LogPosition.NONE;

  private UnreplicatedMembers() {}

  /** Returns voters with the given ids, on free loopback ports. */
  public static List<Peer> peers(long... ids) {
    return LongStream.of(ids)
        .mapToObj(id -> new Peer(id, "127.0.0.1:" + Ports.free(), Peer.Role.VOTER))
        .toList();
  }

  /** Opens the member of {@code peers} that has the given id. */
  public static RaftMember open(long id, List<Peer> peers, CommandRelay relay, Path directory)
      throws Exception {
    String address =
        peers.stream().filter(peer -> peer.id() == id).findFirst().orElseThrow().address();
    int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
    RaftConfig config =
        new RaftConfig(
            CLUSTER,
            id,
            Files.createDirectories(directory.resolve("raft-" + id)),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
            peers,
            RaftConfig.Start.NEW,
            TIMING,
            RaftConfig.Limits.DEFAULT,
            null);
    return RaftMembers.open(config, new UnreplicatedMembers(), relay, relay);
  }

  @Override
  public LogPosition applied() {
    return position;
  }

  @Override
  public void apply(LogPosition next, ByteString entry) {
    position = next;
  }

  @Override
  public void configured(LogPosition next, List<Peer> members) {
    position = next;
  }

  @Override
  public void skipped(LogPosition next) {
    position = next;
  }

  @Override
  public LogPosition persist() {
    return position;
  }

  @Override
  public LogPosition snapshot(Path to) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void install(Path from, LogPosition installed) {
    throw new UnsupportedOperationException();
  }
}
