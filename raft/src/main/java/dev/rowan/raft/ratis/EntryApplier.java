package dev.rowan.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.files.LogFiles;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.files.ReceivedSnapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.jspecify.annotations.Nullable;

/**
 * Serializes all calls that modify the {@link RaftStateMachine}. A failure stops the member, and
 * later entries are skipped. Exceptions are never propagated to Ratis, because Ratis would shut
 * itself down and could hang.
 */
final class EntryApplier implements AutoCloseable {
  /**
   * The maximum delay between applying an entry and calling {@link RaftStateMachine#store}. The
   * call is made earlier once the applied entries add up to {@code STORE_BYTES}.
   */
  private static final Duration STORE_AFTER = Duration.ofMillis(50);

  private static final long STORE_BYTES = 1 << 20;

  private final RaftStateMachine machine;
  private final LogRetention retention;
  private final LogFiles files;
  private final ScheduledExecutorService timer;
  private final Ratis.Events events;

  private volatile LogPosition applied;
  private volatile LogPosition persisted;
  private volatile boolean stopped;

  /**
   * The total size of the entries applied since the last call to {@code persist} and to {@code
   * store}, respectively.
   */
  @GuardedBy("this")
  private long unpersistedBytes;

  @GuardedBy("this")
  private long unstoredBytes;

  @GuardedBy("this")
  private boolean storeScheduled;

  private interface Step {
    void run() throws IOException;
  }

  EntryApplier(
      RaftStateMachine machine,
      LogPosition applied,
      LogRetention retention,
      LogFiles files,
      ScheduledExecutorService timer,
      Ratis.Events events) {
    this.machine = machine;
    this.applied = applied;
    this.retention = retention;
    this.files = files;
    this.timer = timer;
    this.events = events;
    persisted = applied;
  }

  LogPosition applied() {
    return applied;
  }

  /**
   * Returns the position up to which the state is durable. Recovery from a crash doesn't need the
   * log entries up to that position.
   */
  LogPosition persisted() {
    return persisted;
  }

  private synchronized void run(Step step) {
    try {
      if (!stopped) {
        step.run();
      }
    } catch (IOException | RuntimeException | Error e) {
      stopped = true;
      events.failed(e);
    }
  }

  @SuppressWarnings("GuardedBy") // The step runs under this object's lock.
  void apply(LogEntryProto entry) {
    run(() -> {
      LogPosition position = new LogPosition(entry.getTerm(), entry.getIndex());
      EntryHeader header = applyToMachine(entry, position);
      applied = position;
      events.applied(position, header);
      storeIfDue(entry.getSerializedSize());
    });
  }

  /**
   * Applies an entry to the state machine. Returns the proposal's header, or null for Ratis'
   * internal entries.
   */
  private @Nullable EntryHeader applyToMachine(LogEntryProto entry, LogPosition position)
      throws IOException {
    if (entry.hasStateMachineLogEntry()) {
      ByteBuffer bytes = entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
      EntryHeader header = EntryHeader.readFrom(bytes);
      if (header.term() == position.term()) {
        machine.apply(position, EntryHeader.rest(bytes));
      } else {
        machine.skipped(position);
      }
      return header;
    }
    RaftConfigurationProto members = entry.getConfigurationEntry();
    if (entry.hasConfigurationEntry()) {
      // Save the membership here, because Ratis only logs the error if its own write fails, and
      // this entry may later be deleted from the log.
      files.saveMembers(entry);
    }
    if (members.getPeersCount() > 0 && members.getOldPeersCount() == 0) {
      machine.configured(position, Peers.of(members));
    } else {
      machine.skipped(position);
    }
    return null;
  }

  @GuardedBy("this")
  private void storeIfDue(int bytes) throws IOException {
    unstoredBytes += bytes;
    unpersistedBytes += bytes;
    if (retention.isDue(applied.index() - persisted.index(), unpersistedBytes)) {
      persisted = machine.persist();
      unpersistedBytes = 0;
      unstoredBytes = 0;
      retention.deleteThrough(persisted.index());
    } else if (unstoredBytes >= STORE_BYTES) {
      store();
    } else if (!storeScheduled) {
      storeScheduled = true;
      var _ = timer.schedule(this::storeLater, STORE_AFTER.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  @SuppressWarnings("GuardedBy") // The step runs under this object's lock.
  private void storeLater() {
    run(() -> {
      storeScheduled = false;
      store();
    });
  }

  @GuardedBy("this")
  private void store() throws IOException {
    machine.store();
    unstoredBytes = 0;
  }

  /**
   * Replaces the state with a received snapshot. If that fails, the snapshot file is installed at
   * the next startup.
   */
  void install(ReceivedSnapshot snapshot, LogEntryProto members) {
    run(() -> {
      // Save the snapshot's membership, because Ratis may have overwritten the membership file by
      // applying another entry in the meantime.
      files.saveMembers(members);
      machine.install(snapshot.file(), snapshot.position());
      applied = snapshot.position();
      events.installed();
      snapshot.delete();
    });
    persisted = snapshot.position();
  }

  /** Stops after the current entry. The state machine is never called after this method returns. */
  @Override
  public void close() {
    stopped = true;
    run(() -> {});
  }
}
