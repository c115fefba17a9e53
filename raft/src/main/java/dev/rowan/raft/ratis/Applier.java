package dev.rowan.raft.ratis;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.files.LogFiles;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.files.ReceivedState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.jspecify.annotations.Nullable;

/**
 * Makes all calls of the {@link RaftStateMachine} that change it, one at a time. A failure stops
 * the member, and later entries are skipped. No exception reaches Ratis, because Ratis would close
 * itself and could hang.
 */
final class Applier implements AutoCloseable {
  /** How long an applied entry may wait until it is stored, and how many bytes of them. */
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

  /** Bytes of entries since the last persist, and since the last store. Guarded by this object. */
  private long unpersistedBytes;

  private long unstoredBytes;
  private boolean storeScheduled;

  private interface Step {
    void run() throws IOException;
  }

  Applier(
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

  /** The position from which the state needs no log after a crash. */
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

  void apply(LogEntryProto entry) {
    run(() -> {
      LogPosition position = new LogPosition(entry.getTerm(), entry.getIndex());
      EntryHeader header = change(entry, position);
      applied = position;
      events.applied(position, header);
      storeIfDue(entry.getSerializedSize());
    });
  }

  /** Returns the header of a proposal; null for Ratis' own entries. */
  private @Nullable EntryHeader change(LogEntryProto entry, LogPosition position)
      throws IOException {
    if (entry.hasStateMachineLogEntry()) {
      ByteBuffer bytes = entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
      EntryHeader header = EntryHeader.take(bytes);
      if (header.term() == position.term()) {
        machine.apply(position, EntryHeader.rest(bytes));
      } else {
        machine.passed(position);
      }
      return header;
    }
    RaftConfigurationProto members = entry.getConfigurationEntry();
    if (entry.hasConfigurationEntry()) {
      // Ratis only logs a failure to write the members, and the state may outlive this entry.
      files.keepMembers(entry);
    }
    if (members.getPeersCount() > 0 && members.getOldPeersCount() == 0) {
      machine.configured(position, Peers.of(members));
    } else {
      machine.passed(position);
    }
    return null;
  }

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

  private void storeLater() {
    run(() -> {
      storeScheduled = false;
      store();
    });
  }

  private void store() throws IOException {
    machine.store();
    unstoredBytes = 0;
  }

  /** Replaces the state with a later one. If that fails, the next start installs the file. */
  void install(ReceivedState snapshot, LogEntryProto members) {
    run(() -> {
      // Ratis may have overwritten the members with those of an entry that it applied meanwhile.
      files.keepMembers(members);
      machine.install(snapshot.file(), snapshot.position());
      applied = snapshot.position();
      events.installed();
      snapshot.delete();
    });
    persisted = snapshot.position();
  }

  /** Stops after the current entry. Nothing calls the state machine after the return. */
  @Override
  public void close() {
    stopped = true;
    run(() -> {});
  }
}
