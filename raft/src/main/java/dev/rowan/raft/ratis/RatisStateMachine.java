package dev.rowan.raft.ratis;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.files.ExistingLog;
import dev.rowan.raft.files.ReceivedSnapshot;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes committed entries to the {@link EntryApplier}, on Ratis' thread {@code
 * …-StateMachineUpdater}.
 *
 * <p>The "latest snapshot" that Ratis requests is only the position up to which the state is
 * durable. At startup, Ratis applies entries from that position on. An actual snapshot file is
 * written only when another member needs one.
 */
final class RatisStateMachine extends BaseStateMachine {
  private static final CompletableFuture<Message> DONE =
      CompletableFuture.completedFuture(Message.EMPTY);

  private final EntryApplier applier;
  private final Ratis.Events events;

  /**
   * The membership entry in effect at startup and all later ones, keyed by log index. Superseded
   * entries are kept so that {@link #membersAt} can find the membership at a snapshot's position.
   */
  private final NavigableMap<Long, LogEntryProto> members = new ConcurrentSkipListMap<>();

  private volatile LifeCycle.State state = LifeCycle.State.RUNNING;

  /** The snapshot that Ratis may accept during {@link #offer}. */
  private volatile @Nullable ReceivedSnapshot offered;

  /** The snapshot that Ratis has accepted but the state machine hasn't installed yet. */
  private volatile @Nullable ReceivedSnapshot accepted;

  RatisStateMachine(EntryApplier applier, ExistingLog found, Ratis.Events events) {
    this.applier = applier;
    this.events = events;
    if (found.members() != null) {
      members.put(found.members().getIndex(), found.members());
    }
    advance(found.applied());
  }

  private void advance(LogPosition position) {
    setLastAppliedTermIndex(TermIndex.valueOf(position.term(), position.index()));
  }

  /**
   * Returns the membership in effect at a committed index or, failing that, a later committed
   * membership. Returns null if none is known.
   */
  @Nullable LogEntryProto membersAt(long index) {
    Map.Entry<Long, LogEntryProto> known = members.floorEntry(index);
    known = known == null ? members.firstEntry() : known;
    return known == null ? null : known.getValue();
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    applier.apply(entry);
    advance(new LogPosition(entry.getTerm(), entry.getIndex()));
    return DONE;
  }

  /** Called before {@link #notifyTermIndexUpdated}, and also for the membership of a snapshot. */
  @Override
  public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto changed) {
    members.put(
        index,
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setConfigurationEntry(changed)
            .build());
  }

  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    LogEntryProto empty = LogEntryProto.newBuilder().setTerm(term).setIndex(index).build();
    applier.apply(members.getOrDefault(index, empty));
    advance(new LogPosition(term, index));
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    LogPosition durable = applier.persisted();
    return durable.index() < 0 ? null : new Durable(durable);
  }

  private record Durable(LogPosition position) implements SnapshotInfo {
    @Override
    public TermIndex getTermIndex() {
      return TermIndex.valueOf(position.term(), position.index());
    }

    @Override
    public List<FileInfo> getFiles() {
      return List.of();
    }
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
    events.leadershipChanged();
  }

  @Override
  public void notifyLeaderReady() {
    events.leadershipChanged();
  }

  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    events.leadershipChanged();
  }

  @Override
  public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
    events.failed(cause);
  }

  /** Runs a call into Ratis. Ratis may accept the given snapshot only during that call. */
  <T> T offer(
      ReceivedSnapshot snapshot, LogEntryProto membership, CheckedSupplier<T, IOException> call)
      throws IOException {
    members.put(membership.getIndex(), membership);
    offered = snapshot;
    try {
      return call.get();
    } finally {
      offered = null;
    }
  }

  boolean installing() {
    return accepted != null;
  }

  @Override
  public CompletableFuture<@Nullable TermIndex> notifyInstallSnapshotFromLeader(
      RoleInfoProto role, TermIndex firstInLog) {
    ReceivedSnapshot snapshot = offered;
    return CompletableFuture.completedFuture(
        snapshot == null ? null : new Durable(snapshot.position()).getTermIndex());
  }

  @Override
  public LifeCycle.State getLifeCycleState() {
    return state;
  }

  @Override
  public void pause() {
    accepted = offered;
    state = LifeCycle.State.PAUSED;
  }

  /** Installs the accepted snapshot. Ratis calls this between applying two entries. */
  @Override
  public void reinitialize() {
    ReceivedSnapshot snapshot = Objects.requireNonNull(accepted);
    applier.install(snapshot, Objects.requireNonNull(members.get(snapshot.position().index())));
    advance(snapshot.position());
    state = LifeCycle.State.RUNNING;
    accepted = null;
  }
}
