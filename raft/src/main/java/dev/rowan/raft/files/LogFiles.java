package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.RaftException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of Ratis' log. Ratis reads and writes them while it runs. This class checks and repairs
 * them first, because Ratis would hang, fail without naming a file, or drop entries silently.
 *
 * @param folder Ratis' directory {@code current}
 */
public record LogFiles(Path folder) {
  /** Most entries that share an fsync, and that a power failure can therefore tear. */
  public static final int ENTRIES_PER_SYNC = 16;

  private static final Logger LOG = LoggerFactory.getLogger(LogFiles.class);

  /** Lists the files in the order of their entries. */
  List<SegmentFile> list() throws IOException {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(SegmentFile::of)
          .filter(Objects::nonNull)
          .sorted(Comparator.comparingLong(SegmentFile::first))
          .toList();
    }
  }

  /**
   * Checks that no file with entries after the state is missing.
   *
   * @return the files before a gap that the state has passed. Ratis leaves them if it fails to
   *     delete one
   */
  List<SegmentFile> checkNames(LogPosition applied) throws RaftException, IOException {
    List<SegmentFile> files = list();
    long needed = Math.max(0, applied.index() + 1);
    int needless = 0;
    for (int i = 0; i < files.size(); i++) {
      SegmentFile file = files.get(i);
      long next = i == 0 ? needed : files.get(i - 1).last() + 1;
      boolean gap = i > 0 && !files.get(i - 1).open() && file.first() > next;
      if (gap && file.first() <= needed) {
        needless = i;
      } else if (i == 0 ? file.first() > next : file.first() != next) {
        throw new RaftException.DamagedLog(
            file.path(),
            "entries from %d on are missing before it, and the state is at %d"
                .formatted(next, applied.index()));
      }
    }
    return files.subList(0, needless);
  }

  /** Reads all files, and cuts off a torn end. Changes nothing if a file is damaged. */
  List<Segment> read(LogPosition applied) throws RaftException, IOException {
    List<SegmentFile> needless = checkNames(applied);
    List<SegmentFile> all = list();
    List<Segment> segments = new ArrayList<>();
    for (SegmentFile found : all.subList(needless.size(), all.size())) {
      SegmentFile file = found.equals(all.getLast()) ? endTruncation(found, applied) : found;
      if (!file.open() || repair(file, applied)) {
        Segment segment = Segment.read(file);
        if (segment == null) {
          throw damaged(file, file.read(), "");
        }
        segments.add(segment);
      }
    }
    delete(needless);
    return segments;
  }

  /** Renames the newest file if Ratis had truncated it, and ended before its own rename. */
  private SegmentFile endTruncation(SegmentFile file, LogPosition applied) throws IOException {
    SegmentFile.Content content = file.open() ? null : file.read();
    if (content == null || !file.isTruncated(content, applied)) {
      return file;
    }
    SegmentFile renamed = file.renamed(file.first() + content.entries() - 1);
    sync();
    return renamed;
  }

  /** Makes the newest file whole and durable. Deletes it and returns false if it has no entry. */
  private static boolean repair(SegmentFile file, LogPosition applied)
      throws RaftException, IOException {
    SegmentFile.Content content = file.read();
    if (content.damage() == SegmentFile.Damage.BROKEN) {
      throw damaged(file, content, "");
    }
    if (content.damage() == SegmentFile.Damage.TORN) {
      long entries = checkTorn(file, content, applied);
      LOG.atWarn()
          .addKeyValue("file", file.path())
          .addKeyValue("byte", content.bytes())
          .addKeyValue("entries", entries)
          .log("cut off the end of Raft's log, which a crash left unfinished");
    }
    if (content.entries() == 0) {
      Files.delete(file.path());
      return false;
    }
    // Ratis assumes that every entry it reads is durable. But a killed process may have left an
    // entry in the page cache. After a failed sync, the kernel never writes that entry.
    byte[] bytes = Files.readAllBytes(file.path());
    DurableFiles.write(file.path(), ByteBuffer.wrap(bytes, 0, (int) content.bytes()));
    return true;
  }

  /**
   * Checks that damage is a torn write. A sector that the disk lost looks the same as a sector that
   * a power failure left unwritten. But only the last write can be torn, and this member has
   * applied none of its entries.
   *
   * @return the number of torn entries
   */
  static long checkTorn(SegmentFile file, SegmentFile.Content content, LogPosition applied)
      throws RaftException, IOException {
    long broken = file.first() + content.entries();
    long last = file.lastWholeAfter(content);
    if (applied.index() >= broken) {
      throw damaged(file, content, ", in entry %d, which was applied".formatted(broken));
    }
    if (last - broken >= ENTRIES_PER_SYNC) {
      throw damaged(file, content, ", and %d entries follow".formatted(last - broken));
    }
    return Math.max(0, last - broken) + 1;
  }

  private static RaftException.DamagedLog damaged(
      SegmentFile file, SegmentFile.Content content, String more) {
    return new RaftException.DamagedLog(
        file.path(), "it is damaged at byte " + content.bytes() + more);
  }

  /**
   * Deletes the files that a snapshot covers. A gap may follow them. If their last entry differs
   * from the snapshot's, the later files continue that replaced entry and are deleted too.
   */
  void deleteThrough(LogPosition position) throws IOException {
    List<SegmentFile> deleted = new ArrayList<>();
    boolean replaced = false;
    for (SegmentFile file : list()) {
      boolean covered = !file.open() && file.last() <= position.index();
      Segment segment = covered ? Segment.read(file) : null;
      if (segment != null) {
        MembersFile.keep(folder, segment);
        replaced = file.last() == position.index() && segment.last().term() != position.term();
      }
      if (covered || replaced) {
        deleted.add(file);
      }
    }
    delete(deleted);
  }

  /**
   * Deletes the newest file first, because only the preceding file shows that a file was replaced.
   */
  void delete(List<SegmentFile> files) throws IOException {
    for (SegmentFile file : files.reversed()) {
      Files.deleteIfExists(file.path());
    }
    if (!files.isEmpty()) {
      sync();
    }
  }

  /** Appends entries in a new file, durably. */
  void append(List<LogEntryProto> entries) throws IOException {
    long first = entries.getFirst().getIndex();
    for (SegmentFile file : list()) {
      if (file.open()) {
        SegmentFile _ = file.renamed(first - 1);
      }
    }
    SegmentFile.open(folder, first).write(entries);
    sync();
  }

  /**
   * The last entry before the newest files that together have this many bytes; -1 if there is none.
   */
  public long beforeNewest(long bytes) throws IOException {
    long left = bytes;
    for (SegmentFile file : list().reversed()) {
      left -= file.path().toFile().length();
      if (left <= 0) {
        return file.first() - 1;
      }
    }
    return -1;
  }

  /**
   * Makes the names of new and renamed files durable. Ratis syncs only their content, so after a
   * power failure a member could vote twice in a term.
   */
  public void sync() throws IOException {
    DurableFiles.syncFolder(folder);
  }

  /** Saves committed members durably, unless newer ones are saved already. */
  public void keepMembers(LogEntryProto members) throws IOException {
    MembersFile.keep(folder, members);
    sync();
  }
}
