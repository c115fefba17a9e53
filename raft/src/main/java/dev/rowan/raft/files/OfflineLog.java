package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** Reads the log of a stopped member without modifying any files. Used by a single thread. */
public final class OfflineLog {
  private final LogPosition applied;
  private final Visitor visitor;

  /** The index of the entry that must come next. */
  private long next;

  /** Whether a snapshot has replaced the log's entries, in which case they are all ignored. */
  private boolean replaced;

  /** Receives the entries in log order. */
  public interface Visitor {
    void entry(LogEntryProto entry) throws IOException;
  }

  private OfflineLog(LogPosition applied, Visitor visitor) {
    this.applied = applied;
    this.visitor = visitor;
    next = applied.index() + 1;
  }

  /**
   * Visits all entries after a {@link RaftStateMachine}'s position, whether committed or not.
   *
   * @throws RaftException.DamagedLog if any of these entries may be missing
   */
  public static void read(
      Path directory, MemberIdentity identity, LogPosition applied, Visitor visitor)
      throws RaftException, IOException {
    UUID group = Peers.group(identity.clusterId()).getUuid();
    Path current = directory.resolve("log").resolve(group.toString()).resolve("current");
    if (IdentityFile.beginning(directory).hasLog() && !VoteFile.in(current)) {
      throw new RaftException.DamagedLog(current, "the log is missing");
    }
    OfflineLog log = new OfflineLog(applied, visitor);
    List<SegmentFile> files = new LogFiles(current).list();
    for (SegmentFile file : files) {
      if (!log.replaced && (file.open() || file.last() >= applied.index())) {
        log.read(file, file.equals(files.getLast()));
      }
    }
  }

  private void read(SegmentFile file, boolean newest) throws RaftException, IOException {
    if (file.first() > next) {
      throw new RaftException.DamagedLog(
          file.path(),
          "the entries starting at index %s are missing before this file".formatted(next));
    }
    SegmentFile.Content content = file.read((bytes, end) -> entry(LogEntryProto.parseFrom(bytes)));
    if (file.open() && content.damage() == SegmentFile.Damage.TORN) {
      long _ = LogFiles.checkTorn(file, content, applied);
    } else if (content.damage() != null
        || (file.first() + content.entries() <= file.last()
            && !(newest && file.isTruncated(content, applied)))) {
      throw new RaftException.DamagedLog(file.path(), "it is damaged at byte " + content.bytes());
    }
  }

  private void entry(LogEntryProto entry) throws IOException {
    replaced |= entry.getIndex() == applied.index() && entry.getTerm() != applied.term();
    if (!replaced && entry.getIndex() == next) {
      next++;
      visitor.entry(entry);
    }
  }
}
