package dev.rowan.features.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.features.quorum.QuorumConfig.Member;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.support.CloseStack;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a member joins its quorum. A member that has data resumes from that data. Otherwise
 * the decision depends on its flags and on the responses of the running members. Blocks while
 * waiting for those responses.
 *
 * <p>A member with an empty directory is rejected if the other members know that it has run before
 * ({@link JoinChecks}). With {@code --initial-cluster-state=new}, that check only works while
 * another member is running, as in etcd. A member that a running cluster rejected at an earlier
 * startup ({@link RefusalRecord}) treats {@code new} as {@code auto} ({@link AutoBootstrap}).
 */
public final class Bootstrap {
  private final QuorumConfig config;
  private final @Nullable PeerTls tls;
  private final MemberListQuery memberQuery;
  private final JoinChecks checks;
  private final NewQuorumCheck newQuorum;

  private Bootstrap(
      QuorumConfig config,
      @Nullable PeerTls tls,
      MemberListQuery memberQuery,
      NewQuorumCheck newQuorum) {
    this.newQuorum = newQuorum;
    this.config = config;
    this.tls = tls;
    this.memberQuery = memberQuery;
    checks = new JoinChecks(config);
  }

  /** Decides whether members without data may create a quorum, and thus an empty store. */
  @FunctionalInterface
  public interface NewQuorumCheck {
    /**
     * Returns true if they may, and false if that isn't known yet. This method blocks.
     *
     * @throws StartException if the new store would replace one that has been lost
     */
    boolean passes() throws StartException;
  }

  /** Queries the member at an address for the member list. */
  @FunctionalInterface
  public interface MemberListQuery {
    /**
     * Queries the member once.
     *
     * @return null if the member doesn't respond
     * @throws StartException if the process must stop
     */
    @Nullable ClusterInfo ask(PeerAddress address) throws StartException, InterruptedException;

    /** Queries the addresses in order, and returns the first response. */
    default @Nullable ClusterInfo askAny(List<PeerAddress> addresses)
        throws StartException, InterruptedException {
      for (PeerAddress address : addresses) {
        ClusterInfo answer = ask(address);
        if (answer != null) {
          return answer;
        }
      }
      return null;
    }

    /**
     * Pauses briefly before all members are queried again.
     *
     * @return false, without pausing, if the members have had enough time to respond
     * @throws StartException if the process must stop
     */
    default boolean awaitRetry() throws StartException, InterruptedException {
      return false;
    }

    /**
     * Pauses briefly before all members are queried again. Unlike {@link #awaitRetry}, this is for
     * waits that have no time limit.
     *
     * @throws StartException if the process must stop
     */
    default void pause() throws StartException, InterruptedException {
      if (!awaitRetry()) {
        throw new StartException("not all members of --initial-cluster respond");
      }
    }

    /**
     * Answers the queries of other members with an empty member list, until the caller closes the
     * returned object.
     */
    default CloseStack announce(RaftConfig self) throws StartException {
      return new CloseStack();
    }
  }

  /** A member's response, which describes its cluster. */
  public record ClusterInfo(long clusterId, Members members) {
    /**
     * Returns whether the member lists no members, because its cluster has never had a leader. It
     * may still have restored data.
     */
    boolean isEmpty() {
      return members.getMembersCount() == 0;
    }
  }

  /**
   * Returns the Raft configuration with which to open the member.
   *
   * @param tls the result of {@link QuorumConfig#openTls}
   * @throws StartException if the member can't join; the message explains the remedy
   */
  public static RaftConfig raft(
      QuorumConfig config,
      @Nullable PeerTls tls,
      MemberListQuery memberQuery,
      NewQuorumCheck newQuorum)
      throws StartException, InterruptedException {
    MemberDirectory directory = MemberDirectory.read(config.directory());
    MemberIdentity known = directory.identity();
    if (known != null) {
      return config.forExistingData(known, directory, tls);
    }
    Bootstrap bootstrap = new Bootstrap(config, tls, memberQuery, newQuorum);
    var auto = new AutoBootstrap(config, tls, memberQuery, bootstrap::mayStartAsInitialMember);
    return switch (config.start()) {
      case NEW ->
          RefusalRecord.of(config).read() == null ? bootstrap.createCluster() : auto.createOrJoin();
      case AUTO -> auto.createOrJoin();
      case JOIN -> bootstrap.join();
      case FORCE_NEW ->
          throw new StartException(
              "--force-new-cluster: "
                  + config.directory()
                  + " contains no member log to continue from");
    };
  }

  /**
   * Rejects --force-new-cluster if this member was removed from the cluster, or if another member
   * is still running. The flag would remove the running member, which may have newer data.
   *
   * @param stored this member's stored copy of the member list
   * @throws StartException if the flag is rejected; the message names the member concerned
   */
  static void checkSoleSurvivor(RaftConfig raft, Members stored, MemberListQuery memberQuery)
      throws StartException, InterruptedException {
    if (stored.getRemovedList().contains(raft.memberId())) {
      throw new StartException(
          ("--force-new-cluster: member %x was removed from the cluster, so it cannot "
                  + "continue as the only member")
              .formatted(raft.memberId()));
    }
    boolean listed =
        stored.getMembersCount() == 0
            ? MemberDirectory.read(raft.dir()).first(raft.memberId()) != null
            : stored.getMembersList().stream().anyMatch(one -> one.getId() == raft.memberId());
    if (!listed) {
      throw new StartException(
          "--force-new-cluster: member %x has not received the cluster's data; continue with another member"
              .formatted(raft.memberId()));
    }
    for (dev.rowan.proto.rowanpb.Member member : stored.getMembersList()) {
      for (PeerUrl url : PeerUrl.parseListed(member.getPeerUrlsList())) {
        ClusterInfo answer =
            member.getId() != raft.memberId() ? memberQuery.ask(url.dialAddress()) : null;
        if (answer != null && answer.clusterId() == raft.clusterId()) {
          throw new StartException(
              ("--force-new-cluster: member %s (%x) of the cluster is still running at %s;"
                          + " stop it if it is")
                      .formatted(member.getName(), member.getId(), url)
                  + " to be abandoned, or omit the flag: it is meant for a single startup "
                  + "after the other members are permanently lost");
        }
      }
    }
  }

  private RaftConfig createCluster() throws StartException, InterruptedException {
    while (!mayStartAsInitialMember()) {
      memberQuery.pause();
    }
    return config.forNewCluster(tls);
  }

  /** Returns whether the store exists on other members or may be created; false to ask again. */
  private boolean mayStartAsInitialMember() throws StartException, InterruptedException {
    if (othersHaveStore()) {
      return true;
    }
    try {
      return newQuorum.passes();
    } catch (StartException refusal) {
      // The other members may have just created the quorum, and started its backup.
      if (othersHaveStore()) {
        return true;
      }
      throw refusal;
    }
  }

  /** Returns whether the quorum is running, or another member has been restored for it. */
  private boolean othersHaveStore() throws StartException, InterruptedException {
    boolean restored = false;
    for (Member other : config.others()) {
      ClusterInfo answer = memberQuery.askAny(other.addresses());
      // One response is enough, because all running members eventually have the same list.
      if (answer != null && !answer.isEmpty()) {
        checks.checkMayCreate(other, answer);
        return true;
      }
      restored |= answer != null && answer.members().getHasData();
    }
    return restored;
  }

  /**
   * Joins with the first member list that matches --initial-cluster. Other lists are skipped,
   * because a lagging follower may not know yet that this member was added.
   */
  private RaftConfig join() throws StartException, InterruptedException {
    if (config.others().isEmpty()) {
      throw new StartException(
          "--initial-cluster-state=existing: --initial-cluster lists no member other than "
              + config.name());
    }
    StartException rejection = null;
    do {
      for (Member other : config.others()) {
        ClusterInfo answer = memberQuery.askAny(other.addresses());
        if (answer == null || answer.isEmpty()) {
          continue;
        }
        rejection = checks.disagreement(answer);
        if (rejection == null) {
          long id = Objects.requireNonNull(JoinChecks.find(answer, config.self())).getId();
          checks.checkNotStarted(other, answer, id);
          return config.forJoin(answer.clusterId(), id, tls);
        }
        rejection = checks.refusedBy(other, rejection);
      }
    } while (rejection == null && memberQuery.awaitRetry());
    throw rejection != null
        ? rejection
        : new StartException(
            "cannot fetch cluster info from peer urls: no other member in --initial-cluster"
                + " responds");
  }
}
