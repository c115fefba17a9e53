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
import java.util.HashSet;
import java.util.Set;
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
 * Handles snapshot offers from the leader, and fetches the snapshot. The leader offers a snapshot
 * if its log starts after the end of this member's log.
 *
 * <p>Ratis is notified only after the snapshot has arrived, because Ratis rejects all entries while
 * it waits for a snapshot. It would even reject the entries of a new leader that will never offer a
 * snapshot.
 *
 * <p>Used by the thread that calls Ratis.
 */
final class SnapshotOffers {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotOffers.class);

  /**
   * The delay before retrying a failed transfer. Retries are expensive because the leader writes a
   * complete snapshot for each one.
   */
  private static final Duration RETRY = Duration.ofSeconds(5);

  /** The delay before retrying a transfer that failed for lack of disk space. */
  private static final Duration RETRY_FULL = Duration.ofMinutes(1);

  private final RatisState leadership;
  private final LeaderAppends appends;
  private final RatisStateMachine machine;
  private final SnapshotFiles snapshots;
  private final LogFiles files;
  private final PeerLinks links;
  private final ScheduledExecutorService thread;
  private final Consumer<Throwable> failed;

  private boolean fetching;

  /**
   * The members whose last transfer failed so recently that it isn't retried yet. A new leader is
   * asked immediately, because the cause may have been the former leader's disk.
   */
  private final Set<Long> delayed = new HashSet<>();

  /** A fetched snapshot that will be installed on the leader's next offer. */
  private volatile SnapshotFiles.@Nullable Fetched fetched;

  SnapshotOffers(
      RatisState leadership,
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

  InstallSnapshotReplyProto handleOffer(long leader, InstallSnapshotRequestProto offer)
      throws IOException {
    // The membership is removed from the offer, because Ratis would adopt it immediately, whether
    // committed or not.
    InstallSnapshotRequestProto bare =
        offer.toBuilder().clearLastRaftConfigurationLogEntryProto().build();
    InstallSnapshotReplyProto reply = toRatis(bare);
    if (reply.getResult() != InstallSnapshotResult.SNAPSHOT_UNAVAILABLE) {
      return reply;
    }
    discardIfObsolete();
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
      // Install only when idle, because Ratis would drop the writes that are still waiting for the
      // disk.
      return install(copy, bare);
    }
    return reply;
  }

  private InstallSnapshotReplyProto toRatis(InstallSnapshotRequestProto offer) throws IOException {
    return ((RaftServerProtocol) leadership.division()).installSnapshot(offer);
  }

  private void fetch(long leader, LogEntryProto members) {
    if (fetching || delayed.contains(leader) || machine.installing()) {
      return;
    }
    fetching = true;
    // Take the leader's address from the offer, because a joining member doesn't know it yet.
    Peers.ofOldAndNew(members.getConfigurationEntry()).stream()
        .filter(peer -> peer.id() == leader)
        .forEach(peer -> links.address(leader, peer.address()));
    var _ =
        snapshots
            .fetch(leader)
            .whenCompleteAsync((copy, failure) -> received(leader, copy, failure), thread);
  }

  private void received(
      long leader, SnapshotFiles.@Nullable Fetched copy, @Nullable Throwable failure) {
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
        .log("the leader's store could not be copied; will retry");
    fetching = false;
    delayed.add(leader);
    var _ = thread.schedule(() -> delayed.remove(leader), pause.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Returns whether a fetched snapshot is waiting to be installed. May be called from any thread.
   */
  boolean hasPendingSnapshot() {
    return fetched != null;
  }

  /**
   * Deletes the fetched snapshot if the log has caught up with it in the meantime. If the log
   * contains the snapshot's last entry, that entry is marked as committed, because snapshots
   * contain only committed entries.
   */
  void discardIfObsolete() {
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

  /** Replaces the log with a snapshot. */
  private InstallSnapshotReplyProto install(
      SnapshotFiles.Fetched copy, InstallSnapshotRequestProto offer) throws IOException {
    long index = copy.state().position().index();
    LogEntryProto members = copy.members();
    files.saveMembers(members);
    // Truncate the conflicting log, because Ratis would keep a log file that extends past the
    // snapshot's index.
    if (leadership.last().index() > index) {
      var _ = PeerRpc.await(leadership.log().truncate(index + 1));
    }
    InstallSnapshotReplyProto reply = machine.offer(copy.state(), members, () -> toRatis(offer));
    if (reply.getResult() == InstallSnapshotResult.SNAPSHOT_INSTALLED) {
      fetched = null;
      // Pass the membership to Ratis separately, after the snapshot, because Ratis rejects a
      // membership that doesn't include the leader.
      InstallSnapshotRequestProto.Builder second = offer.toBuilder();
      second.getNotificationBuilder().getFirstAvailableTermIndexBuilder().setIndex(index);
      var _ = toRatis(second.setLastRaftConfigurationLogEntryProto(members).build());
    }
    return reply;
  }
}
