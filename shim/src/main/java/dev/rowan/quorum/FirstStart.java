package dev.rowan.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.quorum.QuorumConfig.Member;
import dev.rowan.quorum.QuorumConfig.Start;
import dev.rowan.raft.MemberIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the first start of a member that has data already, but no log. Afterwards its directory has
 * its identity and the first members, and {@link Bootstrap} continues with these.
 *
 * <pre>
 * restored as a member        the directory has both
 * the same, without a directory  the flags give both, if they lead to the file's cluster id
 * a single server's store     it becomes a cluster of one, and keeps its cluster id
 * </pre>
 *
 * <p>One write of the directory's file makes a single server a member. After a crash, the next start
 * finds either a single server's store or a member. Used by one thread.
 */
final class FirstStart {
  private static final Logger LOG = LoggerFactory.getLogger(FirstStart.class);

  private final QuorumConfig config;
  private final Path file;
  private final Bootstrap.Asking asking;

  /** Whether this start has converted a single server into a member. */
  private boolean grown;

  /**
   * @param file of the member's data; need not exist
   */
  FirstStart(QuorumConfig config, Path file, Bootstrap.Asking asking) {
    this.config = config;
    this.file = file;
    this.asking = asking;
  }

  /**
   * Changes nothing if the member has no data, or has begun a log.
   *
   * @throws StartException if the data must not be used with these flags
   */
  void prepare() throws StartException, LogException, IOException, InterruptedException {
    MemberFolder folder = MemberFolder.read(config.folder());
    if (folder.identity() == null) {
      folder = identify(folder);
    }
    MemberIdentity identity = folder.identity();
    if (identity == null || folder.begun() || folder.first().isEmpty()) {
      return;
    }
    // One restored directory may be copied to each member.
    if (identity.memberId() != config.self().id()
        && identity.clusterId() == config.newClusterId()
        && folder.first(config.self().id()) != null) {
      identity = config.beginner();
      folder = folder.give(identity, folder.first());
    }
    checkOthers(identity, folder.first());
    Member self = folder.first(identity.memberId());
    if (config.start() == Start.FORCE_NEW && self != null) {
      var _ = folder.give(identity, List.of(self));
    }
  }

  /** Converts the member back into a single server, unless this start has used the store. */
  void undo() {
    try {
      if (grown) {
        MemberFolder.read(config.folder()).release();
      }
    } catch (IOException | StartException e) {
      LOG.warn("the data directory stays that of a member", e);
    }
  }

  private MemberFolder identify(MemberFolder folder)
      throws StartException, LogException, IOException, InterruptedException {
    SeededMember.Found found = SeededMember.find(file);
    if (found == null) {
      return folder;
    }
    if (found.follower()) {
      throw new StartException(
          file
              + " follows another store, and a quorum cannot. Start it with --follow and without"
              + " --initial-cluster, run rowan switch, and grow it into a quorum afterwards");
    }
    if (!found.seeded()) {
      return grow(folder, found.head());
    }
    if (found.head().clusterId() != config.newClusterId()) {
      throw new StartException(
          ("%s was restored for a member of cluster %016x, and these flags begin cluster %016x."
                  + " Start it once with the --initial-cluster and --initial-cluster-token of the"
                  + " restore, or delete the data directory and restore again")
              .formatted(file, found.head().clusterId(), config.newClusterId()));
    }
    return folder.give(config.beginner(), config.members());
  }

  private MemberFolder grow(MemberFolder folder, Head head)
      throws StartException, IOException, InterruptedException {
    if (!config.others().isEmpty()) {
      checkMayIgnoreOthers(head);
      LOG.atWarn()
          .addKeyValue("ignored", config.others().stream().map(Member::name).toList())
          .log(
              "this store begins as a cluster of one, and the other members of --initial-cluster"
                  + " are ignored. Add them with etcdctl member add, or restore each member with"
                  + " --initial-cluster");
    }
    LOG.atInfo()
        .addKeyValue("revision", head.revision())
        .log("a single server's store becomes the first member of a quorum");
    grown = true;
    return folder.give(
        new MemberIdentity(head.clusterId(), config.self().id()), List.of(config.self()));
  }

  /**
   * Other members that begin with the same flags would form a second cluster, without this data. So
   * they are ignored only where etcd ignores them: after a restore, and with --force-new-cluster.
   */
  private void checkMayIgnoreOthers(Head head) throws StartException, InterruptedException {
    String advice =
        (". To grow it into a quorum, list only %s in --initial-cluster, and add the others with"
                + " etcdctl member add. To begin or join a quorum without this data, name another"
                + " data directory")
            .formatted(config.name());
    boolean restored = SeededMember.isJustFilled(head) && head.revision() > 1;
    if (!restored && config.start() != Start.FORCE_NEW) {
      throw new StartException(
          file
              + " has a single server's store, and --initial-cluster lists other members"
              + advice);
    }
    for (Member other : config.others()) {
      if (asking.askAny(other.addresses()) != null) {
        throw new StartException(
            "%s has a single server's store, and member %s runs already with another one%s"
                .formatted(file, other.name(), advice));
      }
    }
  }

  /** A member that has run in this cluster must not come back without its log and its vote. */
  private void checkOthers(MemberIdentity identity, List<Member> first)
      throws StartException, InterruptedException {
    for (Member other : first) {
      Bootstrap.Answer answer =
          other.id() == identity.memberId() ? null : asking.askAny(other.addresses());
      if (answer == null) {
        continue;
      }
      if (answer.clusterId() != identity.clusterId()) {
        LOG.atWarn()
            .addKeyValue("member", other.name())
            .addKeyValue("clusterId", Long.toHexString(answer.clusterId()))
            .log("a member runs in another cluster; restore it with the same flags as this one");
        continue;
      }
      if (config.start() == Start.FORCE_NEW) {
        throw new StartException(
            "--force-new-cluster: member %s of the cluster still runs; stop it, or leave the flag out"
                .formatted(other.name()));
      }
      Bootstrap.checkNotStarted(answer, identity.memberId(), config.folder());
      return;
    }
  }
}
