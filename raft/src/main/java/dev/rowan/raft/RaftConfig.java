package dev.rowan.raft;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a Raft member.
 *
 * @param memberId this member's id, which must not be 0, and must be among {@code peers} if any are
 *     given
 * @param dir the log directory, which is created if it is missing
 * @param listeners the sockets to which other members connect; at least one is required
 * @param peers the initial members of a new cluster, which must be the same on every member, or
 *     empty when joining a cluster. Ignored once the directory contains a log
 * @param tls the TLS configuration, or null if this member has no certificate
 */
public record RaftConfig(
    long clusterId,
    long memberId,
    Path dir,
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
   * @param secure whether the socket accepts only TLS connections
   */
  public record Listener(SocketAddress address, boolean secure) {}

  /** Determines how the member starts from its directory. */
  public enum Start {
    /** Bootstraps a new cluster of {@code peers}, or resumes from the directory's existing log. */
    NEW,
    /** Waits to be added to a cluster, or resumes from the directory's existing log. */
    JOIN,
    /**
     * Resumes from the directory's log as the only member, because the other members are lost. The
     * whole log is treated as committed. The other members must never be started again.
     */
    FORCE_NEW
  }

  public RaftConfig {
    peers = List.copyOf(peers);
    listeners = List.copyOf(listeners);
    if (listeners.isEmpty() || (tls == null && listeners.stream().anyMatch(Listener::secure))) {
      throw new IllegalArgumentException(
          "a member needs at least one listener, and a certificate if any listener uses TLS");
    }
    if (memberId == 0) {
      throw new IllegalArgumentException("a member id must not be 0");
    }
    if (start == Start.NEW && peers.stream().noneMatch(peer -> peer.id() == memberId)) {
      throw new IllegalArgumentException("the peers of a new cluster must include this member");
    }
    if (start == Start.JOIN && !peers.isEmpty()) {
      throw new IllegalArgumentException(
          "a joining member must not specify peers, because it receives them from the leader");
    }
  }

  /**
   * Creates the configuration for a quorum in which each member has a single address. If {@code
   * tls} is set, all members use TLS.
   */
  public RaftConfig(
      long clusterId,
      long memberId,
      Path dir,
      InetSocketAddress listen,
      List<Peer> peers,
      Start start,
      Timing timing,
      Limits limits,
      @Nullable PeerTls tls) {
    this(
        clusterId,
        memberId,
        dir,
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
   * The intervals and timeouts of a member.
   *
   * @param heartbeat the interval between the leader's heartbeats, like etcd's --heartbeat-interval
   * @param election how long a member waits for a heartbeat before it starts an election, like
   *     etcd's --election-timeout. The actual wait is randomized, up to twice this value
   * @param proposal the timeout of a proposal, a read or a membership change
   */
  public record Timing(Duration heartbeat, Duration election, Duration proposal) {
    public static final Timing DEFAULT =
        new Timing(Duration.ofMillis(100), Duration.ofMillis(1000), Duration.ofSeconds(7));

    public Timing {
      if (heartbeat.toMillis() < 1 || election.compareTo(heartbeat.multipliedBy(5)) < 0) {
        throw new IllegalArgumentException(
            "the election timeout must be at least 5 heartbeat intervals, but is "
                + election
                + " with a heartbeat interval of "
                + heartbeat);
      }
    }
  }

  /**
   * The size limits of a member's requests and log.
   *
   * @param entryBytesMax the maximum size of a proposal in bytes
   * @param pendingMax the maximum number of pending proposals. The same limit applies separately to
   *     pending calls
   * @param pendingBytesMax the maximum total size of pending proposals. The same limit applies
   *     separately to pending calls. This much disk space is also kept free for the log when a
   *     snapshot is written
   * @param snapshotEntries the number of entries after which the state is persisted and the earlier
   *     log is deleted, like etcd's --snapshot-count. This happens sooner if the entries fill 128
   *     log files
   * @param catchUpEntries the number of older entries retained for lagging members, like etcd's
   *     --snapshot-catchup-entries. At most 128 full log files are retained
   * @param segmentBytes the size of one log file. The log is deleted in whole files, and the newest
   *     file is cached in memory
   */
  public record Limits(
      int entryBytesMax,
      int pendingMax,
      long pendingBytesMax,
      int snapshotEntries,
      int catchUpEntries,
      int segmentBytes) {
    private static final int MIB = 1 << 20;
    public static final Limits DEFAULT =
        new Limits(8 * MIB, 1_000, 64L * MIB, 10_000, 5_000, 4 * MIB);

    public Limits {
      if (entryBytesMax < 1 || pendingMax < 1 || pendingBytesMax < entryBytesMax) {
        throw new IllegalArgumentException(
            "the limits on pending proposals must allow at least one proposal of the maximum "
                + "size");
      }
      if (snapshotEntries < 1 || catchUpEntries < 0 || segmentBytes < 1) {
        throw new IllegalArgumentException("the log limits must be positive");
      }
    }
  }
}
