package dev.rowan.raft.ratis;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.OtherStoreException;
import dev.rowan.raft.files.LogFiles;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.files.SnapshotFiles;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerLinks;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers a leader whose log begins after the end of this member's, and fetches its snapshot.
 *
 * <p>Ratis is notified of the snapshot only after it has arrived. While Ratis waits for a snapshot,
 * it rejects all entries. That includes the entries of a new leader that will never offer a
 * snapshot.
 *
 * <p>Used by the thread that calls Ratis.
 */
final class SnapshotOffers {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotOffers.class);

  /** Pause after a snapshot that didn't arrive. The leader writes a whole copy for each. */
  private static final Duration RETRY = Duration.ofSeconds(5);

  /** Pause after a snapshot for which a disk has no room. */
  private static final Duration RETRY_FULL = Duration.ofMinutes(1);

  private final Leadership leadership;
  private final LeaderAppends appends;
  private final RatisStateMachine machine;
  private final SnapshotFiles snapshots;
  private final LogFiles files;
  private final PeerLinks links;
  private final ScheduledExecutorService thread;
  private final Consumer<Throwable> failed;

  /** Set from the request for a snapshot until it is here, and during the pause after a failure. */
  private boolean fetching;

  /** A snapshot that waits for the leader's next offer. */
  private volatile SnapshotFiles.@Nullable Fetched fetched;

  SnapshotOffers(
      Leadership leadership,
      LeaderAppends appends,
      RatisStateMachine machine,
      SnapshotFiles snapshots,
      LogFiles files,
      PeerLinks links,
      ScheduledExecutorService thread,
      Consumer<Throwable> failed) {
    this.failed = failed;
    this.leadership = leadership;
    this.appends = appends;
    this.machine = machine;
    this.snapshots = snapshots;
    this.files = files;
    this.links = links;
    this.thread = thread;
  }

  InstallSnapshotReplyProto answer(long leader, InstallSnapshotRequestProto offer)
      throws IOException {
    // Ratis would adopt the leader's newest members at once, committed or not.
    InstallSnapshotRequestProto bare =
        offer.toBuilder().clearLastRaftConfigurationLogEntryProto().build();
    InstallSnapshotReplyProto reply = toRatis(bare);
    if (reply.getResult() != InstallSnapshotResult.SNAPSHOT_UNAVAILABLE) {
      return reply;
    }
    discardIfNeedless();
    long committed = leadership.commitIndex();
    SnapshotFiles.Fetched copy = fetched;
    if (committed + 1 >= offer.getNotification().getFirstAvailableTermIndex().getIndex()) {
      return reply.toBuilder()
          .setResult(InstallSnapshotResult.ALREADY_INSTALLED)
          .setSnapshotIndex(committed)
          .build();
    }
    if (copy == null) {
      fetch(leader, offer.getLastRaftConfigurationLogEntryProto());
    } else if (appends.idle()) {
      // Ratis drops the writes that still wait for the disk.
      return install(copy, offer.getLastRaftConfigurationLogEntryProto(), bare);
    }
    return reply;
  }

  private InstallSnapshotReplyProto toRatis(InstallSnapshotRequestProto offer) throws IOException {
    return ((RaftServerProtocol) leadership.division()).installSnapshot(offer);
  }

  private void fetch(long leader, LogEntryProto members) {
    if (fetching || machine.installing()) {
      return;
    }
    fetching = true;
    // A member that joins doesn't know the leader yet.
    Peers.ofOldAndNew(members.getConfigurationEntry()).stream()
        .filter(peer -> peer.id() == leader)
        .forEach(peer -> links.address(leader, peer.address()));
    var _ = snapshots.fetch(leader).whenCompleteAsync(this::received, thread);
  }

  private void received(SnapshotFiles.@Nullable Fetched copy, @Nullable Throwable failure) {
    if (failure == null) {
      fetched = copy;
      fetching = false;
      return;
    }
    if (failure.getCause() instanceof OtherStoreException other) {
      failed.accept(other);
      return;
    }
    PeerError error = PeerError.of(failure);
    Duration pause = error.code() == PeerError.Code.REFUSED ? RETRY_FULL : RETRY;
    LOG.atWarn()
        .addKeyValue("error", error.getMessage())
        .log("the leader's store could not be copied; it is tried again");
    var _ = thread.schedule(() -> fetching = false, pause.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Whether a snapshot waits. Any thread. */
  boolean waiting() {
    return fetched != null;
  }

  /**
   * Deletes a snapshot that entries have overtaken. The snapshot proves that those entries are
   * committed.
   */
  void discardIfNeedless() {
    SnapshotFiles.Fetched copy = fetched;
    if (copy == null) {
      return;
    }
    LogPosition at = copy.state().position();
    if (appends.idle() && leadership.log().contains(TermIndex.valueOf(at.term(), at.index()))) {
      var _ = leadership.log().updateCommitIndex(at.index(), leadership.term(), false);
    }
    if (leadership.commitIndex() >= at.index()) {
      fetched = null;
      copy.state().delete();
    }
  }

  /**
   * Replaces the log with a snapshot.
   *
   * @param offered the leader's newest members, for snapshots of version 0.1, which have none
   */
  private InstallSnapshotReplyProto install(
      SnapshotFiles.Fetched copy, LogEntryProto offered, InstallSnapshotRequestProto offer)
      throws IOException {
    long index = copy.state().position().index();
    LogEntryProto members =
        Objects.requireNonNullElse(copy.members(), offered).toBuilder().setIndex(index).build();
    files.keepMembers(members);
    // The log contradicts the snapshot. Ratis would keep the file that reaches beyond it.
    if (leadership.last().index() > index) {
      var _ = PeerRpc.await(leadership.log().truncate(index + 1));
    }
    InstallSnapshotReplyProto reply = machine.offer(copy.state(), members, () -> toRatis(offer));
    if (reply.getResult() == InstallSnapshotResult.SNAPSHOT_INSTALLED) {
      fetched = null;
      // Send the members in a second offer, because Ratis rejects members that don't include the
      // leader.
      InstallSnapshotRequestProto.Builder second = offer.toBuilder();
      second.getNotificationBuilder().getFirstAvailableTermIndexBuilder().setIndex(index);
      var _ = toRatis(second.setLastRaftConfigurationLogEntryProto(members).build());
    }
    return reply;
  }
}
