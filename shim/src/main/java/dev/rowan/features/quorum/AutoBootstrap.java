package dev.rowan.features.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.features.quorum.Bootstrap.ClusterInfo;
import dev.rowan.features.quorum.QuorumConfig.Member;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.support.CloseStack;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code --initial-cluster-state=auto} for a member without data. An unresponsive member
 * may belong to an existing cluster, so this member creates a new one only after every other member
 * has responded.
 */
final class AutoBootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(AutoBootstrap.class);

  private final QuorumConfig config;
  private final @Nullable PeerTls tls;
  private final Bootstrap.MemberListQuery memberQuery;
  private final JoinChecks checks;

  private final LastCheck lastCheck;

  /** Confirms that this member may start, once no other member objects. */
  interface LastCheck {
    boolean passes() throws StartException, InterruptedException;
  }

  AutoBootstrap(
      QuorumConfig config,
      @Nullable PeerTls tls,
      Bootstrap.MemberListQuery memberQuery,
      LastCheck lastCheck) {
    this.lastCheck = lastCheck;
    this.config = config;
    this.tls = tls;
    this.memberQuery = memberQuery;
    checks = new JoinChecks(config);
  }

  /**
   * Queries the other members until their responses show that this member was added to an existing
   * cluster, or that no cluster exists yet.
   */
  RaftConfig createOrJoin() throws StartException, InterruptedException {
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
        if (awaited.isEmpty() && lastCheck.passes()) {
          return config.forNewCluster(tls);
        }
        if (!awaited.isEmpty() && !awaited.equals(reported)) {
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

  /**
   * Throws if a member rejected this one at an earlier startup ({@link RefusalRecord}), but is no
   * longer in --initial-cluster. It wouldn't be queried, so this member might create a second
   * cluster.
   */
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
   * Returns the Raft configuration for joining an existing cluster to which this member was added.
   * Returns null if no response lists this member, or only as an initial member of the cluster that
   * it would create.
   */
  private @Nullable RaftConfig joinIfAdded(Map<Member, ClusterInfo> answers) throws StartException {
    StartException mismatch = null;
    for (Map.Entry<Member, ClusterInfo> responder : answers.entrySet()) {
      ClusterInfo answer = responder.getValue();
      dev.rowan.proto.rowanpb.Member self = JoinChecks.find(answer, config.self());
      if (self != null
          && answer.members().getChanges() > 0
          && !config
              .initialIdentity()
              .equals(new MemberIdentity(answer.clusterId(), self.getId()))) {
        mismatch = checks.disagreement(answer);
        if (mismatch != null) {
          mismatch = checks.refusedBy(responder.getKey(), mismatch);
          continue;
        }
        for (Map.Entry<Member, ClusterInfo> each : answers.entrySet()) {
          checks.checkNotStarted(each.getKey(), each.getValue(), self.getId());
        }
        return config.forJoin(answer.clusterId(), self.getId(), tls);
      }
    }
    if (mismatch != null) {
      throw mismatch;
    }
    return null;
  }

  /**
   * Returns the members to wait for before creating the cluster: those that didn't respond, that
   * would create a different cluster, or that have restored data but no running cluster yet.
   */
  private List<String> unconfirmed(Map<Member, ClusterInfo> answers) throws StartException {
    List<String> awaited = new ArrayList<>();
    for (Member other : config.others()) {
      ClusterInfo answer = answers.get(other);
      if (answer == null) {
        awaited.add(other.name());
      } else if (!answer.isEmpty()) {
        checks.checkMayCreate(other, answer);
      } else if (answer.members().getHasData()) {
        // If this member started now, the empty members could later outvote the restored one.
        awaited.add(other.name() + " (has restored data; restore a majority of the members)");
      } else if (answer.clusterId() != config.newClusterId()) {
        awaited.add(other.name() + " (has a different --initial-cluster or token)");
      }
    }
    return awaited;
  }
}
