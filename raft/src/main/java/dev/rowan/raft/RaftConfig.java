package dev.rowan.raft;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How to open a member.
 *
 * @param memberId not 0; one of {@code peers} if these are given
 * @param folder of the log; created if it is missing
 * @param listeners for the other members; at least one
 * @param peers the first members of a new cluster, the same on all of them; empty for a member that
 *     joins. Ignored once the directory has a log
 * @param tls null if this member has no certificate
 */
public record RaftConfig(
    long clusterId,
    long memberId,
    Path folder,
    List<Listener> listeners,
    List<Peer> peers,
    Start start,
    Timing timing,
    Limits limits,
    @Nullable PeerTls tls,
    PeerDirectory directory) {

  /**
   * A socket on which the member listens.
   *
   * @param address a resolved InetSocketAddress, or a UnixDomainSocketAddress
   * @param secure whether it accepts TLS, and nothing else
   */
  public record Listener(SocketAddress address, boolean secure) {}

  /** How to use the directory. */
  public enum Start {
    /** Begins a cluster of {@code peers}, or continues with the directory's log. */
    NEW,
    /** Waits to be added to a cluster, or continues with the directory's log. */
    JOIN,
    /**
     * Continues with the directory's log as the only member, because the others are lost. All of the
     * log counts as committed. The others must never come back.
     */
    FORCE_NEW
  }

  public RaftConfig {
    peers = List.copyOf(peers);
    listeners = List.copyOf(listeners);
    if (listeners.isEmpty() || (tls == null && listeners.stream().anyMatch(Listener::secure))) {
      throw new IllegalArgumentException("a member needs a listener, and a certificate for TLS");
    }
    if (memberId == 0) {
      throw new IllegalArgumentException("0 is no member's id");
    }
    if (start == Start.NEW && peers.stream().noneMatch(peer -> peer.id() == memberId)) {
      throw new IllegalArgumentException("a new cluster's peers must name this member");
    }
    if (start == Start.JOIN && !peers.isEmpty()) {
      throw new IllegalArgumentException("a member that joins gets the peers from its leader");
    }
  }

  /** Configures a quorum whose members have one address each. All use TLS if {@code tls} is set. */
  public RaftConfig(
      long clusterId,
      long memberId,
      Path folder,
      InetSocketAddress listen,
      List<Peer> peers,
      Start start,
      Timing timing,
      Limits limits,
      @Nullable PeerTls tls) {
    this(
        clusterId,
        memberId,
        folder,
        List.of(new Listener(listen, tls != null)),
        peers,
        start,
        timing,
        limits,
        tls,
        new PeerDirectory(List.of()));
  }

  public boolean listensSecurely() {
    return listeners.stream().anyMatch(Listener::secure);
  }

  /**
   * @param heartbeat interval between the leader's heartbeats. etcd's --heartbeat-interval
   * @param election time without a heartbeat after which a member stands for election; at random up
   *     to twice as long. etcd's --election-timeout
   * @param proposal longest time of a proposal, a read or a change of members
   */
  public record Timing(Duration heartbeat, Duration election, Duration proposal) {
    public static final Timing DEFAULT =
        new Timing(Duration.ofMillis(100), Duration.ofMillis(1000), Duration.ofSeconds(7));

    public Timing {
      if (heartbeat.toMillis() < 1 || election.compareTo(heartbeat.multipliedBy(5)) < 0) {
        throw new IllegalArgumentException(
            "the election timeout must be at least 5 heartbeats, not "
                + election
                + " with one of "
                + heartbeat);
      }
    }
  }

  /**
   * @param entryBytesMax most bytes of a proposal
   * @param waitingMax most proposals under way, and most calls
   * @param waitingBytesMax most bytes of proposals under way, and of calls. Snapshots leave as much
   *     free space for the log
   * @param snapshotEntries entries after which the state is persisted and the log before it
   *     deleted; after 128 full files of the log at the latest. etcd's --snapshot-count
   * @param catchUpEntries older entries that stay for members that are behind, in 128 full files at
   *     most. etcd's --snapshot-catchup-entries
   * @param segmentBytes size of a file of the log. The log is deleted by whole files, and the
   *     newest file is in memory
   */
  public record Limits(
      int entryBytesMax,
      int waitingMax,
      long waitingBytesMax,
      int snapshotEntries,
      int catchUpEntries,
      int segmentBytes) {
    private static final int MIB = 1 << 20;
    public static final Limits DEFAULT =
        new Limits(8 * MIB, 1_000, 64L * MIB, 10_000, 5_000, 4 * MIB);

    public Limits {
      if (entryBytesMax < 1 || waitingMax < 1 || waitingBytesMax < entryBytesMax) {
        throw new IllegalArgumentException("a proposal must fit into what may wait");
      }
      if (snapshotEntries < 1 || catchUpEntries < 0 || segmentBytes < 1) {
        throw new IllegalArgumentException("limits of the log must be positive");
      }
    }
  }
}
