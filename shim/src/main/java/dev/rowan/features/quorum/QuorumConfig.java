package dev.rowan.features.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.features.quorum.members.MemberIds;
import dev.rowan.net.tls.PeerTlsConfig;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.Peer;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerDirectory;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The validated flags of a quorum member, which are the same as etcd's. Immutable.
 *
 * <p>To start the member, call {@link #openTls} and then {@link Bootstrap#raft}.
 *
 * @param name the name of this member, which is one of {@code members}
 * @param members the members of --initial-cluster, ordered by id. A member that already has data
 *     lists only itself here when that flag is missing or contradicts the other flags
 * @param listen the URLs on which this member listens for its peers
 * @param directory the directory of this member's log, next to its data file
 * @param timing derived from --heartbeat-interval and --election-timeout
 * @param limits the limits of the Raft log
 * @param strictReconfig whether to reject membership changes that would cause a loss of quorum
 * @param learnersMax the maximum number of learners
 * @param tls null if this member has no certificate
 */
public record QuorumConfig(
    String name,
    List<Member> members,
    Start start,
    List<PeerUrl> listen,
    Path directory,
    RaftConfig.Timing timing,
    RaftConfig.Limits limits,
    boolean strictReconfig,
    int learnersMax,
    @Nullable PeerTlsConfig tls) {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumConfig.class);

  /** The name of the log directory within the data directory. */
  public static final String DIRECTORY = "raft";

  /** How the member joins its quorum if the member has no data yet. */
  public enum Start {
    /** The member creates a new quorum from the members of --initial-cluster. */
    NEW,
    /** The member was added to an existing quorum, whose members know its id. */
    JOIN,
    /**
     * The member joins the quorum if it exists, and creates it only if every other member confirms
     * that it doesn't.
     */
    AUTO,
    /** The member continues with its existing data as a one-member cluster. */
    FORCE_NEW
  }

  /**
   * A member listed in --initial-cluster.
   *
   * @param id the member's id in a new quorum. A member that was added later has a different id
   * @param peerUrls the member's peer URLs, in order
   */
  public record Member(long id, String name, List<PeerUrl> peerUrls) {
    public Member {
      peerUrls = List.copyOf(peerUrls);
    }

    /** Returns the address to use in Raft's own configuration. */
    public String address() {
      return peerUrls.getFirst().address();
    }

    List<PeerAddress> addresses() {
      return peerUrls.stream().map(PeerUrl::dialAddress).toList();
    }

    Peer peer() {
      return new Peer(id, address(), Peer.Role.VOTER);
    }
  }

  public QuorumConfig {
    members = List.copyOf(members);
    listen = List.copyOf(listen);
  }

  /** Returns this member's entry in --initial-cluster. */
  public Member self() {
    return members.stream().filter(member -> member.name().equals(name)).findFirst().orElseThrow();
  }

  /** Returns the other members. A joining member may query any of them for the member list. */
  public List<Member> others() {
    return members.stream().filter(member -> !member.name().equals(name)).toList();
  }

  /** Returns whether this member may create a quorum if it has no data. */
  public boolean mayCreateCluster() {
    return start == Start.NEW || start == Start.AUTO;
  }

  /** Returns the cluster id that a new quorum of {@code members} would have. */
  public long newClusterId() {
    return MemberIds.cluster(members.stream().map(Member::id).toList());
  }

  /**
   * Reads the TLS files for connections between members, or generates them for --peer-auto-tls.
   *
   * @return null if this member has no certificate
   * @throws StartException if a file cannot be used; the message names the file and the reason
   */
  public @Nullable PeerTls openTls() throws StartException {
    if (tls == null) {
      return null;
    }
    PeerTls contexts = new MemberTls(tls, listen.stream().anyMatch(PeerUrl::secure));
    members.forEach(member -> member.peerUrls().forEach(url -> contexts.expect(url.address())));
    return contexts;
  }

  /**
   * Returns the Raft configuration for a member that already has data.
   *
   * @throws StartException if the flags describe a different member than the one that the data
   *     belongs to
   */
  RaftConfig forExistingData(
      MemberIdentity known, MemberDirectory stored, @Nullable PeerTls peerTls)
      throws StartException {
    checkOwn(known);
    LOG.atInfo()
        .addKeyValue("memberId", Long.toHexString(known.memberId()))
        .addKeyValue("clusterId", Long.toHexString(known.clusterId()))
        .log(
            "the member resumes from its existing data; --initial-cluster, "
                + "--initial-cluster-state, --initial-cluster-token and "
                + "--initial-advertise-peer-urls are ignored");
    Member first = stored.first(known.memberId());
    boolean restored = !stored.hasLog() && first != null;
    if (start == Start.FORCE_NEW && !restored) {
      LOG.atWarn()
          .addKeyValue("memberId", Long.toHexString(known.memberId()))
          .log(
              "the member continues as a one-member cluster. Remove --force-new-cluster "
                  + "before restarting it, and add the other members again without their old "
                  + "data");
      // This address is temporary. Once the member is elected, it switches to the address in the
      // member list.
      Peer alone =
          new Peer(known.memberId(), (first == null ? self() : first).address(), Peer.Role.VOTER);
      return config(known, List.of(alone), RaftConfig.Start.FORCE_NEW, peerTls);
    }
    if (first != null) {
      List<Peer> peers = stored.first().stream().map(Member::peer).toList();
      return config(known, peers, RaftConfig.Start.NEW, peerTls);
    }
    return mayCreateCluster() && known.equals(initialIdentity())
        ? forNewCluster(peerTls)
        : config(known, List.of(), RaftConfig.Start.JOIN, peerTls);
  }

  /**
   * Rejects data that belongs to another member, because two processes with the same id could vote
   * twice in one term.
   */
  private void checkOwn(MemberIdentity known) throws StartException {
    for (Member other : others()) {
      if (other.id() == known.memberId()) {
        throw new StartException(
            ("--data-dir: %s contains the data of member %s (%016x), not of %s (--name); "
                        + "each member")
                    .formatted(directory.getParent(), other.name(), other.id(), name)
                + " needs a directory of its own");
      }
    }
  }

  /** Returns the Raft configuration for an initial member of a new cluster. */
  RaftConfig forNewCluster(@Nullable PeerTls peerTls) {
    List<Peer> peers = members.stream().map(Member::peer).toList();
    return config(initialIdentity(), peers, RaftConfig.Start.NEW, peerTls);
  }

  /**
   * Returns the cluster id and member id that this member would have in a new quorum of {@code
   * members}.
   */
  MemberIdentity initialIdentity() {
    return new MemberIdentity(newClusterId(), self().id());
  }

  /**
   * Returns the Raft configuration for a member that joins a cluster, using the ids that the
   * cluster assigned.
   */
  RaftConfig forJoin(long clusterId, long memberId, @Nullable PeerTls peerTls) {
    return config(
        new MemberIdentity(clusterId, memberId), List.of(), RaftConfig.Start.JOIN, peerTls);
  }

  private RaftConfig config(
      MemberIdentity ids, List<Peer> peers, RaftConfig.Start how, @Nullable PeerTls peerTls) {
    return new RaftConfig(
        ids.clusterId(),
        ids.memberId(),
        directory,
        listen.stream().map(PeerUrl::listener).toList(),
        peers,
        how,
        timing,
        limits,
        peerTls,
        new PeerDirectory(members.stream().map(Member::addresses).toList()));
  }
}
