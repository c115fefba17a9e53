package dev.rowan.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.quorum.QuorumConfig.Member;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a member joins its quorum. A member with data follows its data. Otherwise its flags
 * and the responses of running members decide. Blocks on those responses.
 *
 * <p>A member that lost its data must not come back under the same id, because it could vote twice
 * in a term. So a member with an empty directory is rejected if the others know that it has run
 * before. That check works only while another member runs.
 */
public final class Bootstrap {
  private final QuorumConfig config;
  private final @Nullable PeerTls tls;
  private final Asking asking;

  private Bootstrap(QuorumConfig config, @Nullable PeerTls tls, Asking asking) {
    this.config = config;
    this.tls = tls;
    this.asking = asking;
  }

  /** Queries the member at an address for the member list. */
  @FunctionalInterface
  public interface Asking {
    /**
     * Queries once.
     *
     * @return null if there is no answer
     * @throws StartException if the process must stop
     */
    @Nullable Answer ask(PeerAddress address) throws StartException, InterruptedException;

    /** Queries one address after the other, and returns the first answer. */
    default @Nullable Answer askAny(List<PeerAddress> addresses)
        throws StartException, InterruptedException {
      for (PeerAddress address : addresses) {
        Answer answer = ask(address);
        if (answer != null) {
          return answer;
        }
      }
      return null;
    }

    /**
     * Waits a moment before all members are queried again.
     *
     * @return false, without waiting, if the members have had enough time to answer
     * @throws StartException if the process must stop
     */
    default boolean again() throws StartException, InterruptedException {
      return false;
    }
  }

  /** A member's answer about its cluster. */
  public record Answer(long clusterId, Members members) {}

  /**
   * Decides how to open the member.
   *
   * @param tls from {@link QuorumConfig#openTls}
   * @throws StartException if the member can't join; the message says what to do
   */
  public static RaftConfig raft(QuorumConfig config, @Nullable PeerTls tls, Asking asking)
      throws StartException, InterruptedException {
    MemberFolder folder = MemberFolder.read(config.folder());
    MemberIdentity known = folder.identity();
    if (known != null) {
      return config.resuming(known, folder, tls);
    }
    Bootstrap bootstrap = new Bootstrap(config, tls, asking);
    return switch (config.start()) {
      case NEW -> bootstrap.begin();
      case JOIN -> bootstrap.join();
      case FORCE_NEW ->
          throw new StartException(
              "--force-new-cluster: " + config.folder() + " holds no member's log to go on with");
    };
  }

  /**
   * Rejects --force-new-cluster if the others removed this member, or if another member still runs.
   * The flag would remove that member, although its data may be newer.
   *
   * @param stored this member's list of members
   * @throws StartException naming the member that runs
   */
  static void checkLast(RaftConfig raft, Members stored, Asking asking)
      throws StartException, InterruptedException {
    if (stored.getRemovedList().contains(raft.memberId())) {
      throw new StartException(
          "--force-new-cluster: the other members removed member %x, which cannot go on as the last"
              .formatted(raft.memberId()));
    }
    boolean listed =
        stored.getMembersCount() == 0
            ? MemberFolder.read(raft.folder()).first(raft.memberId()) != null
            : stored.getMembersList().stream().anyMatch(one -> one.getId() == raft.memberId());
    if (!listed) {
      throw new StartException(
          "--force-new-cluster: member %x has not received the cluster's data; continue with another member"
              .formatted(raft.memberId()));
    }
    for (dev.rowan.proto.rowanpb.Member member : stored.getMembersList()) {
      for (PeerUrl url : PeerUrl.listed(member.getPeerUrlsList())) {
        Answer answer = member.getId() != raft.memberId() ? asking.ask(url.dialled()) : null;
        if (answer != null && answer.clusterId() == raft.clusterId()) {
          throw new StartException(
              "--force-new-cluster: member %s (%x) of the cluster still runs at %s; stop it if it is"
                      .formatted(member.getName(), member.getId(), url)
                  + " to be given up, or leave the flag out: it is for one start, when the others are"
                  + " lost for good");
        }
      }
    }
  }

  private RaftConfig begin() throws StartException, InterruptedException {
    Answer answer = ask();
    if (answer != null && answer.clusterId() != config.newClusterId()) {
      throw new StartException(
          "--initial-cluster-state=new: members of --initial-cluster run already, in cluster %x, and"
                  .formatted(answer.clusterId())
              + " these flags begin cluster %x; existing joins one"
                  .formatted(config.newClusterId()));
    }
    if (answer != null) {
      checkNotStarted(answer, config.self().id(), config.folder());
    }
    return config.beginning(tls);
  }

  private RaftConfig join() throws StartException, InterruptedException {
    if (config.others().isEmpty()) {
      throw new StartException(
          "--initial-cluster-state=existing: --initial-cluster lists nobody but " + config.name());
    }
    Answer answer = agreeing();
    dev.rowan.proto.rowanpb.Member self = find(answer, config.self());
    if (self == null) {
      throw new IllegalStateException(
          "the answer agrees with --initial-cluster, but lacks this member");
    }
    checkNotStarted(answer, self.getId(), config.folder());
    return config.joining(answer.clusterId(), self.getId(), tls);
  }

  /**
   * Returns the first answer that agrees with --initial-cluster. A follower may not have applied
   * the addition of this member yet, but another member has.
   */
  private Answer agreeing() throws StartException, InterruptedException {
    StartException rejection = null;
    do {
      for (Member other : config.others()) {
        Answer answer = asking.askAny(other.addresses());
        if (answer != null) {
          rejection = disagreement(answer);
          if (rejection == null) {
            return answer;
          }
        }
      }
    } while (rejection == null && asking.again());
    throw rejection != null
        ? rejection
        : new StartException(
            "cannot fetch cluster info from peer urls: none of --initial-cluster's other members"
                + " answers");
  }

  private @Nullable StartException disagreement(Answer answer) {
    // Members without a name, or with the same one, are one member in the flag.
    Set<PeerUrl> given = new HashSet<>();
    config.members().forEach(member -> given.addAll(member.peerUrls()));
    Set<PeerUrl> known = new HashSet<>();
    answer
        .members()
        .getMembersList()
        .forEach(member -> known.addAll(PeerUrl.listed(member.getPeerUrlsList())));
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

  /** Returns the first answer. All running members eventually have the same list. */
  private @Nullable Answer ask() throws StartException, InterruptedException {
    for (Member other : config.others()) {
      Answer answer = asking.askAny(other.addresses());
      if (answer != null) {
        return answer;
      }
    }
    return null;
  }

  private static dev.rowan.proto.rowanpb.@Nullable Member find(Answer answer, Member listed) {
    Set<PeerUrl> urls = Set.copyOf(listed.peerUrls());
    for (dev.rowan.proto.rowanpb.Member member : answer.members().getMembersList()) {
      if (Set.copyOf(PeerUrl.listed(member.getPeerUrlsList())).equals(urls)) {
        return member;
      }
    }
    return null;
  }

  /** A member that has run has client URLs. Its name may be known before. */
  static void checkNotStarted(Answer answer, long id, Path folder) throws StartException {
    for (dev.rowan.proto.rowanpb.Member member : answer.members().getMembersList()) {
      if (member.getId() == id && member.getClientUrlsCount() > 0) {
        throw new StartException(
            "member %x has already been bootstrapped, and %s does not hold its data; "
                    .formatted(id, folder.getParent())
                + "remove the member and add it again");
      }
    }
    if (answer.members().getRemovedList().contains(id)) {
      throw new StartException(
          "member %x was removed from the cluster, and can be added again only as another"
              .formatted(id));
    }
  }

  private StartException invalid(Answer answer, String why) {
    List<String> urls =
        answer.members().getMembersList().stream()
            .map(member ->
                (member.getName().isEmpty() ? "(not started)" : member.getName())
                    + "="
                    + String.join("+", member.getPeerUrlsList()))
            .toList();
    return new StartException(
        "--initial-cluster: error validating peerURLs: %s; the cluster has %s"
            .formatted(why, urls));
  }
}
