package dev.rowan.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.quorum.QuorumConfig.Member;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.support.CloseStack;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how a member joins its quorum. A member that has data resumes from that data. Otherwise
 * the decision depends on its flags and on the responses of the running members. Blocks while
 * waiting for those responses.
 *
 * <p>A member that has lost its data must not rejoin under the same id, because it could vote twice
 * in one term. A member with an empty directory is therefore rejected if the other members know
 * that it has run before. With {@code new}, that check only works while another member is running,
 * as in etcd.
 *
 * <p>With {@code auto}, silence is never taken as proof that there is no cluster: the member waits
 * until every other member has responded. A member that was once refused ({@link RefusalRecord})
 * treats {@code new} as {@code auto}.
 */
public final class Bootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);

  private final QuorumConfig config;
  private final @Nullable PeerTls tls;
  private final MemberListQuery memberQuery;

  private Bootstrap(QuorumConfig config, @Nullable PeerTls tls, MemberListQuery memberQuery) {
    this.config = config;
    this.tls = tls;
    this.memberQuery = memberQuery;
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
     * Pauses briefly before all members are queried again, however long this member has waited.
     *
     * @throws StartException if the process must stop
     */
    default void pause() throws StartException, InterruptedException {
      if (!awaitRetry()) {
        throw new StartException("not all members of --initial-cluster respond");
      }
    }

    /**
     * Answers the queries of other members with an empty member list, until the result is closed.
     */
    default CloseStack announce(RaftConfig self) throws StartException {
      return new CloseStack();
    }
  }

  /** A member's response, which describes its cluster. */
  public record ClusterInfo(long clusterId, Members members) {
    /** Returns whether the member has no data, and so knows nothing about a cluster. */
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
      QuorumConfig config, @Nullable PeerTls tls, MemberListQuery memberQuery)
      throws StartException, InterruptedException {
    MemberDirectory directory = MemberDirectory.read(config.directory());
    MemberIdentity known = directory.identity();
    if (known != null) {
      return config.forExistingData(known, directory, tls);
    }
    Bootstrap bootstrap = new Bootstrap(config, tls, memberQuery);
    return switch (config.start()) {
      case NEW ->
          RefusalRecord.of(config).read() == null
              ? bootstrap.createCluster()
              : bootstrap.createOrJoin();
      case AUTO -> bootstrap.createOrJoin();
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
    for (Member other : config.others()) {
      ClusterInfo answer = memberQuery.askAny(other.addresses());
      // One response is enough, because all running members eventually have the same list.
      if (answer != null && !answer.isEmpty()) {
        checkMayCreate(other, answer);
        break;
      }
    }
    return config.forNewCluster(tls);
  }

  /**
   * Throws unless a running member belongs to the cluster that this member would create, and has
   * never seen this member run.
   */
  private void checkMayCreate(Member other, ClusterInfo answer) throws StartException {
    if (answer.clusterId() != config.newClusterId()) {
      throw refusedBy(
          other,
          new StartException(
              config.start() == QuorumConfig.Start.AUTO
                  ? ("member %s is running in cluster %x, whose members are %s, so --initial-cluster or its "
                          + "token doesn't match. Add one member at a time with etcdctl member add, or restore the "
                          + "previous flags")
                      .formatted(other.name(), answer.clusterId(), listed(answer))
                  : ("--initial-cluster-state=new: members of --initial-cluster are already running "
                          + "in cluster %x, but these flags would create cluster %x; use "
                          + "--initial-cluster-state=existing to join a running cluster")
                      .formatted(answer.clusterId(), config.newClusterId())));
    }
    checkNotStarted(other, answer, config.self().id());
  }

  /**
   * Waits until the responses show that this member was added to a cluster, or that there is none.
   */
  private RaftConfig createOrJoin() throws StartException, InterruptedException {
    checkRefuserIsListed();
    try (CloseStack _ = memberQuery.announce(config.forNewCluster(tls))) {
      List<String> reported = List.of();
      while (true) {
        Map<Member, ClusterInfo> answers = askAll();
        RaftConfig joining = joinIfAdded(answers);
        if (joining != null) {
          return joining;
        }
        List<String> awaited = unconfirmed(answers);
        if (awaited.isEmpty()) {
          return config.forNewCluster(tls);
        }
        if (!awaited.equals(reported)) {
          LOG.atInfo()
              .addKeyValue("members", awaited)
              .log(
                  "this member has no data, and waits for all other members before it creates a quorum");
          reported = awaited;
        }
        memberQuery.pause();
      }
    }
  }

  /** Throws if the cluster that once refused this member would no longer be asked. */
  private void checkRefuserIsListed() throws StartException {
    RefusalRecord record = RefusalRecord.of(config);
    String refuser = record.read();
    if (refuser != null
        && config.others().stream()
            .flatMap(other -> other.peerUrls().stream())
            .noneMatch(url -> url.toString().equals(refuser))) {
      throw new StartException(
          ("the cluster at %s has refused this member, so it won't create a second one. "
                  + "If that cluster no longer exists, delete %s")
              .formatted(refuser, record.file()));
    }
  }

  private Map<Member, ClusterInfo> askAll() throws StartException, InterruptedException {
    Map<Member, ClusterInfo> answers = new LinkedHashMap<>();
    for (Member other : config.others()) {
      ClusterInfo answer = memberQuery.askAny(other.addresses());
      if (answer != null) {
        answers.put(other, answer);
      }
    }
    return answers;
  }

  /**
   * Returns the configuration for joining, or null unless an established cluster lists this member
   * under an id that it assigned.
   */
  private @Nullable RaftConfig joinIfAdded(Map<Member, ClusterInfo> answers) throws StartException {
    StartException mismatch = null;
    for (Map.Entry<Member, ClusterInfo> responder : answers.entrySet()) {
      ClusterInfo answer = responder.getValue();
      dev.rowan.proto.rowanpb.Member self = find(answer, config.self());
      if (self != null
          && answer.members().getChanges() > 0
          && !config
              .initialIdentity()
              .equals(new MemberIdentity(answer.clusterId(), self.getId()))) {
        mismatch = disagreement(answer);
        if (mismatch != null) {
          mismatch = refusedBy(responder.getKey(), mismatch);
          continue;
        }
        for (Map.Entry<Member, ClusterInfo> each : answers.entrySet()) {
          checkNotStarted(each.getKey(), each.getValue(), self.getId());
        }
        return config.forJoin(answer.clusterId(), self.getId(), tls);
      }
    }
    if (mismatch != null) {
      throw mismatch;
    }
    return null;
  }

  /** Returns the members that have not yet agreed to the cluster that this member would create. */
  private List<String> unconfirmed(Map<Member, ClusterInfo> answers) throws StartException {
    List<String> awaited = new ArrayList<>();
    for (Member other : config.others()) {
      ClusterInfo answer = answers.get(other);
      if (answer == null) {
        awaited.add(other.name());
      } else if (!answer.isEmpty()) {
        checkMayCreate(other, answer);
        // If this member started now, the empty members could later outvote the restored one.
        if (answer.members().getHasData() && answer.members().getChanges() == 0) {
          awaited.add(other.name() + " (has restored data; restore a majority of the members)");
        }
      } else if (answer.clusterId() != config.newClusterId()) {
        awaited.add(other.name() + " (has a different --initial-cluster or token)");
      }
    }
    return awaited;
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
        rejection = disagreement(answer);
        if (rejection == null) {
          long id = Objects.requireNonNull(find(answer, config.self())).getId();
          checkNotStarted(other, answer, id);
          return config.forJoin(answer.clusterId(), id, tls);
        }
        rejection = refusedBy(other, rejection);
      }
    } while (rejection == null && memberQuery.awaitRetry());
    throw rejection != null
        ? rejection
        : new StartException(
            "cannot fetch cluster info from peer urls: no other member in --initial-cluster"
                + " responds");
  }

  private StartException refusedBy(Member other, StartException refusal) {
    return RefusalRecord.of(config).write(other, refusal);
  }

  private void checkNotStarted(Member other, ClusterInfo answer, long id) throws StartException {
    try {
      checkNotStarted(answer, id, config.directory());
    } catch (StartException refusal) {
      throw refusedBy(other, refusal);
    }
  }

  private @Nullable StartException disagreement(ClusterInfo answer) {
    // Compare the URLs before the number of members. The number can be misleading, because members
    // that are unnamed or share a name count as one in --initial-cluster.
    Set<PeerUrl> given = new HashSet<>();
    config.members().forEach(member -> given.addAll(member.peerUrls()));
    Set<PeerUrl> known = new HashSet<>();
    answer
        .members()
        .getMembersList()
        .forEach(member -> known.addAll(PeerUrl.parseListed(member.getPeerUrlsList())));
    if (given.equals(known) && find(answer, config.self()) != null) {
      return null;
    }
    if (answer.members().getMembersCount() != config.members().size()) {
      return invalid(answer, "member count is unequal");
    }
    for (Member listed : config.members()) {
      if (find(answer, listed) == null) {
        return invalid(answer, "PeerURLs: no match found for member " + listed.name());
      }
    }
    return null;
  }

  private static dev.rowan.proto.rowanpb.@Nullable Member find(ClusterInfo answer, Member listed) {
    Set<PeerUrl> urls = Set.copyOf(listed.peerUrls());
    for (dev.rowan.proto.rowanpb.Member member : answer.members().getMembersList()) {
      if (Set.copyOf(PeerUrl.parseListed(member.getPeerUrlsList())).equals(urls)) {
        return member;
      }
    }
    return null;
  }

  /**
   * Rejects a member that has run before or was removed. A member has run before if the member list
   * contains its client URLs. Its name proves nothing, because the name may be listed before the
   * member first starts.
   */
  static void checkNotStarted(ClusterInfo answer, long id, Path directory) throws StartException {
    for (dev.rowan.proto.rowanpb.Member member : answer.members().getMembersList()) {
      if (member.getId() == id && member.getClientUrlsCount() > 0) {
        throw new StartException(
            "member %x has already been bootstrapped, and %s does not hold its data; "
                    .formatted(id, directory.getParent())
                + "remove the member and add it again");
      }
    }
    if (answer.members().getRemovedList().contains(id)) {
      throw new StartException(
          ("member %x was removed from the cluster, and can only be added again as a new "
                  + "member")
              .formatted(id));
    }
  }

  private static StartException invalid(ClusterInfo answer, String why) {
    return new StartException(
        "--initial-cluster: error validating peerURLs: %s; the cluster has %s"
            .formatted(why, listed(answer)));
  }

  private static List<String> listed(ClusterInfo answer) {
    return answer.members().getMembersList().stream()
        .map(member ->
            (member.getName().isEmpty() ? "(not started)" : member.getName())
                + "="
                + String.join("+", member.getPeerUrlsList()))
        .toList();
  }
}
