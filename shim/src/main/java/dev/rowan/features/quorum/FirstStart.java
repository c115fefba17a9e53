package dev.rowan.features.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.features.quorum.QuorumConfig.Member;
import dev.rowan.features.quorum.QuorumConfig.Start;
import dev.rowan.raft.MemberIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the first startup of a member that already has data but no Raft log. Afterwards the
 * member's directory contains its identity and the initial member list, which {@link Bootstrap}
 * then uses. There are three cases:
 *
 * <ul>
 *   <li>The data was restored as a quorum member. The directory already contains the identity and
 *       the list.
 *   <li>The data was restored as a quorum member, but the directory is missing. The identity and
 *       the list come from the flags. The cluster id derived from the flags must match the data
 *       file's.
 *   <li>The data belongs to a single server. The server becomes a one-member cluster and keeps its
 *       cluster id.
 * </ul>
 *
 * <p>Converting a single server into a member takes only one file write, so a crash can't leave the
 * store half converted. Used by one thread.
 */
final class FirstStart {
  private static final Logger LOG = LoggerFactory.getLogger(FirstStart.class);

  private final QuorumConfig config;
  private final Path file;
  private final Bootstrap.MemberListQuery memberQuery;

  /** Whether this startup has converted a single server into a member. */
  private boolean converted;

  /**
   * Creates an instance for one startup.
   *
   * @param file the member's data file, which need not exist
   */
  FirstStart(QuorumConfig config, Path file, Bootstrap.MemberListQuery memberQuery) {
    this.config = config;
    this.file = file;
    this.memberQuery = memberQuery;
  }

  /**
   * Prepares the member's directory. Does nothing if the member has no data or already has a Raft
   * log.
   *
   * @throws StartException if the data must not be used with these flags
   */
  void prepare() throws StartException, LogException, IOException, InterruptedException {
    MemberDirectory directory = MemberDirectory.read(config.directory());
    if (directory.identity() == null) {
      directory = identify(directory);
    }
    MemberIdentity identity = directory.identity();
    if (identity == null || directory.hasLog() || directory.first().isEmpty()) {
      return;
    }
    // Take the identity from the flags, because the same restored directory may have been copied to
    // every member.
    if (identity.memberId() != config.self().id()
        && identity.clusterId() == config.newClusterId()
        && directory.first(config.self().id()) != null) {
      identity = config.initialIdentity();
      directory = directory.assignIdentity(identity, directory.first());
    }
    checkOthers(identity, directory.first());
    Member self = directory.first(identity.memberId());
    if (config.start() == Start.FORCE_NEW && self != null) {
      var _ = directory.assignIdentity(identity, List.of(self));
    }
  }

  /**
   * Converts the member back into a single server, unless the store has been used since startup.
   */
  void undo() {
    try {
      if (converted) {
        MemberDirectory.read(config.directory()).release();
      }
    } catch (IOException | StartException e) {
      LOG.warn("cannot convert the member's data directory back to that of a single server", e);
    }
  }

  private MemberDirectory identify(MemberDirectory directory)
      throws StartException, LogException, IOException, InterruptedException {
    SeededMember.Found found = SeededMember.find(file);
    if (found == null) {
      return directory;
    }
    if (found.follower()) {
      throw new StartException(
          file
              + " is a mirror of another store, and a quorum cannot be a mirror. Start it "
              + "with --follow and without --initial-cluster, run rowan switch, and grow it"
              + " into a quorum afterwards");
    }
    if (!found.seeded()) {
      return convertToMember(directory, found.head());
    }
    if (found.head().clusterId() != config.newClusterId()) {
      throw new StartException(
          ("%s was restored for a member of cluster %016x, but these flags would create "
                  + "cluster %016x. Start it once with the --initial-cluster and "
                  + "--initial-cluster-token of the restore, or delete the data directory and "
                  + "restore again")
              .formatted(file, found.head().clusterId(), config.newClusterId()));
    }
    return directory.assignIdentity(config.initialIdentity(), config.members());
  }

  private MemberDirectory convertToMember(MemberDirectory directory, Head head)
      throws StartException, IOException, InterruptedException {
    if (!config.others().isEmpty()) {
      checkMayIgnoreOthers(head);
      LOG.atWarn()
          .addKeyValue("ignored", config.others().stream().map(Member::name).toList())
          .log(
              "this store starts as a one-member cluster, and the other members of "
                  + "--initial-cluster are ignored. Add them with etcdctl member add, or "
                  + "restore each member with --initial-cluster");
    }
    LOG.atInfo()
        .addKeyValue("revision", head.revision())
        .log("converting a single server's store into the first member of a quorum");
    converted = true;
    return directory.assignIdentity(
        new MemberIdentity(head.clusterId(), config.self().id()), List.of(config.self()));
  }

  /**
   * Checks that this server may start as a one-member cluster although --initial-cluster lists
   * other members. If those members started with the same flags, they would form a second cluster
   * without this server's data. As in etcd, such a startup is allowed only after a restore or with
   * --force-new-cluster.
   */
  private void checkMayIgnoreOthers(Head head) throws StartException, InterruptedException {
    String advice =
        (". To grow it into a quorum, list only %s in --initial-cluster, and add the "
                + "others with etcdctl member add. To create or join a quorum without this data, "
                + "use another data directory")
            .formatted(config.name());
    boolean restored = SeededMember.isJustFilled(head) && head.revision() > 1;
    if (!restored && config.start() != Start.FORCE_NEW) {
      throw new StartException(
          file
              + " contains a single server's store, but --initial-cluster lists other "
              + "members"
              + advice);
    }
    for (Member other : config.others()) {
      if (memberQuery.askAny(other.addresses()) != null) {
        throw new StartException(
            ("%s contains a single server's store, but member %s is already running with a"
                    + " different store%s")
                .formatted(file, other.name(), advice));
      }
    }
  }

  /**
   * Asks the other members whether this member has run in the cluster before, and throws if it has.
   * A member must not rejoin after losing its log and its recorded vote.
   */
  private void checkOthers(MemberIdentity identity, List<Member> first)
      throws StartException, InterruptedException {
    for (Member other : first) {
      Bootstrap.ClusterInfo answer =
          other.id() == identity.memberId() ? null : memberQuery.askAny(other.addresses());
      if (answer == null || answer.isEmpty()) {
        continue;
      }
      if (answer.clusterId() != identity.clusterId()) {
        LOG.atWarn()
            .addKeyValue("member", other.name())
            .addKeyValue("clusterId", Long.toHexString(answer.clusterId()))
            .log(
                "another member is running in a different cluster; restore it with the same "
                    + "flags as this member");
        continue;
      }
      if (config.start() == Start.FORCE_NEW) {
        throw new StartException(
            ("--force-new-cluster: member %s of the cluster is still running; stop it, or "
                    + "omit the flag")
                .formatted(other.name()));
      }
      JoinChecks.checkNotStarted(answer, identity.memberId(), config.directory());
      return;
    }
  }
}
