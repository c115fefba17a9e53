package dev.rowan.features.quorum;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.sqlite.MemberFile;
import dev.rowan.features.quorum.members.Membership;
import dev.rowan.proto.rowanpb.Note;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.member.RaftMembers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A store that a CLI command has opened for reading. A quorum member's file may be missing the last
 * entries of the Raft log. In that case, the entire log is applied to a temporary copy of the file,
 * as --force-new-cluster would apply it. The member's own files are left unchanged. Used by one
 * thread.
 */
public final class StoppedStore implements AutoCloseable {
  private final RevisionLog own;

  /** The temporary directory that contains the copy; null until a copy is needed. */
  private @Nullable Path scratch;

  private @Nullable MemberFile copy;
  private @Nullable QuorumMachine machine;

  private StoppedStore(RevisionLog own) {
    this.own = own;
  }

  /**
   * Opens a store to read its state at an earlier point in time, which doesn't require a member's
   * Raft log.
   */
  public static StoppedStore openPast(Endpoint endpoint) throws LogException {
    return new StoppedStore(endpoint.openForHistory());
  }

  /**
   * Opens a store at its latest state, including any entries that are only in a member's Raft log.
   *
   * @param spool the directory for the temporary copy
   */
  public static StoppedStore open(Endpoint endpoint, Path spool) throws LogException {
    if (!(endpoint instanceof Endpoint.Sqlite(Path file)) || !isMember(endpoint)) {
      return new StoppedStore(endpoint.openExisting());
    }
    MemberFile member = MemberFile.openExisting(file);
    StoppedStore store = new StoppedStore(member.log());
    try {
      MemberIdentity identity = RaftMembers.identity(directory(file));
      if (identity != null && identity.clusterId() == member.head().clusterId()) {
        store.catchUp(member, directory(file), identity, spool);
        return store;
      }
    } catch (LogException | RaftException | IOException | RuntimeException e) {
      store.close();
      throw new LogException.Unavailable(
          "applying the member's log to a copy of %s: %s".formatted(file, e.getMessage()), e);
    }
    // Ignore the Raft log, because it belongs to a different data file in the same directory.
    store.close();
    return new StoppedStore(endpoint.openExisting());
  }

  /** Returns whether an endpoint is a file in the data directory of a quorum member. */
  public static boolean isMember(Endpoint endpoint) {
    return endpoint instanceof Endpoint.Sqlite(Path file)
        && MemberDirectory.hasMember(directory(file));
  }

  private static Path directory(Path file) {
    return file.toAbsolutePath().resolveSibling(QuorumConfig.DIRECTORY);
  }

  private void catchUp(MemberFile member, Path directory, MemberIdentity identity, Path spool)
      throws LogException, RaftException, IOException {
    LogPosition applied = position(member.note());
    Path received = RaftMembers.pendingSnapshot(directory).orElse(null);
    if (received != null) {
      Path to = Files.copy(received, scratch(spool).resolve("received.db"));
      LogPosition later = position(MemberFile.noteOf(to));
      if (later.index() > applied.index()) {
        applied = later;
        machine = open(to);
      }
    }
    RaftMembers.replay(
        directory,
        identity,
        applied,
        (position, proposal) -> {
          QuorumMachine applying = machine(member, spool);
          applying.apply(position, proposal);
          applying.store();
        });
  }

  private static LogPosition position(ByteString stored) throws IOException {
    Note note = Note.parseFrom(stored);
    return note.hasApplied() ? QuorumMachine.position(note) : LogPosition.NONE;
  }

  /**
   * Returns a state machine that applies entries to a temporary copy of the member's file. The copy
   * is created on first use.
   */
  private QuorumMachine machine(MemberFile member, Path spool) throws IOException {
    if (machine == null) {
      try {
        Path to = scratch(spool).resolve("copy.db");
        member.copyTo(to);
        machine = open(to);
      } catch (LogException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
    return machine;
  }

  private QuorumMachine open(Path file) throws LogException, IOException {
    copy = MemberFile.open(file, own.head().clusterId());
    QuorumMachine opened = new QuorumMachine(copy, new Membership(List.of()));
    LogPosition _ = opened.applied();
    return opened;
  }

  private Path scratch(Path spool) throws IOException {
    if (scratch == null) {
      scratch = Files.createTempDirectory(spool, "rowan-member-");
    }
    return scratch;
  }

  /** Returns the log for reading. Closing this object closes the log. */
  public RevisionLog log() {
    return copy == null ? own : copy.log();
  }

  @Override
  public void close() {
    own.close();
    if (copy != null) {
      copy.close();
    }
    if (scratch != null) {
      try (Stream<Path> files = Files.list(scratch)) {
        for (Path file : files.toList()) {
          Files.delete(file);
        }
        Files.delete(scratch);
      } catch (IOException e) {
        throw new UncheckedIOException("deleting " + scratch, e);
      }
    }
  }
}
