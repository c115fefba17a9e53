package dev.rowan.features.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.features.quorum.Bootstrap.ClusterInfo;
import dev.rowan.features.quorum.QuorumConfig.Member;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares the response of a running member with the flags of a member that has no data. A member
 * that has lost its data must not rejoin under the same id, because it could vote twice in one
 * term.
 */
final class JoinChecks {
  private final QuorumConfig config;

  JoinChecks(QuorumConfig config) {
    this.config = config;
  }

  /**
   * Checks the response of a running member. Throws if that member belongs to a different cluster
   * than the one that this member would create, or if it reports that this member has run before.
   */
  void checkMayCreate(Member other, ClusterInfo answer) throws StartException {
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
   * Writes a {@link RefusalRecord} stating that the other member's cluster has rejected this
   * member, and returns the exception to throw.
   */
  StartException refusedBy(Member other, StartException refusal) {
    return RefusalRecord.of(config).write(other, refusal);
  }

  void checkNotStarted(Member other, ClusterInfo answer, long id) throws StartException {
    try {
      checkNotStarted(answer, id, config.directory());
    } catch (StartException refusal) {
      throw refusedBy(other, refusal);
    }
  }

  /**
   * Returns an error if the member list in the response differs from --initial-cluster, and null
   * otherwise.
   */
  @Nullable StartException disagreement(ClusterInfo answer) {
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

  static dev.rowan.proto.rowanpb.@Nullable Member find(ClusterInfo answer, Member listed) {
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
