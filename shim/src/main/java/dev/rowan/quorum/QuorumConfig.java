package dev.rowan.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.net.tls.PeerTlsConfig;
import dev.rowan.quorum.members.MemberIds;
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
 * The validated flags of a quorum's member. They are the same as etcd's. Immutable.
 *
 * <p>To start the member, call {@link #openTls} and then {@link Bootstrap#raft}.
 *
 * @param name of this member, which is one of {@code members}
 * @param members the members of --initial-cluster, by their ids. Only this member, if it has data
 *     and that flag is missing or contradicts the others
 * @param listen where this member listens for the others
 * @param folder of this member's log, next to the file of its data
 * @param timing from --heartbeat-interval and --election-timeout
 * @param limits of the log
 * @param strictReconfig whether changes of members that would cost the majority are rejected
 * @param learnersMax most learners at a time
 * @param tls null if this member has no certificate
 */
public record QuorumConfig(
    String name,
    List<Member> members,
    Start start,
    List<PeerUrl> listen,
    Path folder,
    RaftConfig.Timing timing,
    RaftConfig.Limits limits,
    boolean strictReconfig,
    int learnersMax,
    @Nullable PeerTlsConfig tls) {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumConfig.class);

  /** Name of the log's directory in the data directory. */
  public static final String FOLDER = "raft";

  /** How the member joins its quorum, if it has no data yet. */
  public enum Start {
    /** It begins a quorum with {@code members}. */
    NEW,
    /** It was added to a quorum, whose members know its id. */
    JOIN,
    /** It continues alone with its data. */
    FORCE_NEW
  }

  /**
   * A member of --initial-cluster.
   *
   * @param id in a new quorum. A member that was added later has another id
   * @param peerUrls in their order
   */
  public record Member(long id, String name, List<PeerUrl> peerUrls) {
    public Member {
      peerUrls = List.copyOf(peerUrls);
    }

    /** The address for Raft's own set of members. */
    public String address() {
      return peerUrls.getFirst().address();
    }

    List<PeerAddress> addresses() {
      return peerUrls.stream().map(PeerUrl::dialled).toList();
    }

    Peer peer() {
      return new Peer(id, address(), Peer.Role.VOTER);
    }
  }

  public QuorumConfig {
    members = List.copyOf(members);
    listen = List.copyOf(listen);
  }

  /** This member's entry in --initial-cluster. */
  public Member self() {
    return members.stream().filter(member -> member.name().equals(name)).findFirst().orElseThrow();
  }

  /** The other members. A member that joins may query each of them for the list of members. */
  public List<Member> others() {
    return members.stream().filter(member -> !member.name().equals(name)).toList();
  }

  /** The id of a new quorum of {@code members}. */
  public long newClusterId() {
    return MemberIds.cluster(members.stream().map(Member::id).toList());
  }

  /**
   * Reads the TLS files for connections between members, or generates them for --peer-auto-tls.
   *
   * @return null if this member has no certificate
   * @throws StartException naming the unusable file and the reason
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
   * Opens a member that has data.
   *
   * @throws StartException if the flags are those of another member of its cluster
   */
  RaftConfig resuming(MemberIdentity known, MemberFolder stored, @Nullable PeerTls peerTls)
      throws StartException {
    checkOwn(known);
    LOG.atInfo()
        .addKeyValue("memberId", Long.toHexString(known.memberId()))
        .addKeyValue("clusterId", Long.toHexString(known.clusterId()))
        .log(
            "the member continues with its data; --initial-cluster, --initial-cluster-state,"
                + " --initial-cluster-token and --initial-advertise-peer-urls are ignored");
    Member first = stored.first(known.memberId());
    boolean restored = !stored.begun() && first != null;
    if (start == Start.FORCE_NEW && !restored) {
      LOG.atWarn()
          .addKeyValue("memberId", Long.toHexString(known.memberId()))
          .log(
              "the member continues alone. Remove --force-new-cluster before its next start, and add the others again without their old data");
      // The leader moves the member to its address in the list of members.
      Peer alone =
          new Peer(known.memberId(), (first == null ? self() : first).address(), Peer.Role.VOTER);
      return config(known, List.of(alone), RaftConfig.Start.FORCE_NEW, peerTls);
    }
    if (first != null) {
      List<Peer> peers = stored.first().stream().map(Member::peer).toList();
      return config(known, peers, RaftConfig.Start.NEW, peerTls);
    }
    return start == Start.NEW && known.equals(beginner())
        ? beginning(peerTls)
        : config(known, List.of(), RaftConfig.Start.JOIN, peerTls);
  }

  /** Two processes with one id could vote twice in a term. */
  private void checkOwn(MemberIdentity known) throws StartException {
    for (Member other : others()) {
      if (other.id() == known.memberId()) {
        throw new StartException(
            "--data-dir: %s holds the data of member %s (%016x), not of %s (--name); each member"
                    .formatted(folder.getParent(), other.name(), other.id(), name)
                + " needs a directory of its own");
      }
    }
  }

  /** Opens a first member of a new cluster. */
  RaftConfig beginning(@Nullable PeerTls peerTls) {
    List<Peer> peers = members.stream().map(Member::peer).toList();
    return config(beginner(), peers, RaftConfig.Start.NEW, peerTls);
  }

  /** The ids of this member in a new quorum of {@code members}. */
  MemberIdentity beginner() {
    return new MemberIdentity(newClusterId(), self().id());
  }

  /** Opens a member that joins a cluster, with the ids that the cluster gave it. */
  RaftConfig joining(long clusterId, long memberId, @Nullable PeerTls peerTls) {
    return config(
        new MemberIdentity(clusterId, memberId), List.of(), RaftConfig.Start.JOIN, peerTls);
  }

  private RaftConfig config(
      MemberIdentity ids, List<Peer> peers, RaftConfig.Start how, @Nullable PeerTls peerTls) {
    return new RaftConfig(
        ids.clusterId(),
        ids.memberId(),
        folder,
        listen.stream().map(PeerUrl::listener).toList(),
        peers,
        how,
        timing,
        limits,
        peerTls,
        new PeerDirectory(members.stream().map(Member::addresses).toList()));
  }
}
