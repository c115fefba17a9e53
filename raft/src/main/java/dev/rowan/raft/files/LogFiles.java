package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.RaftException;
import dev.rowan.support.DurableFiles;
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
 * The files of the Ratis log, which this class checks and repairs before Ratis starts. If a file
 * were damaged, Ratis would hang, fail without naming the file, or silently drop entries. Once
 * Ratis is running, it reads and writes the files itself.
 *
 * @param directory Ratis' {@code current} directory
 */
public record LogFiles(Path directory) {
  /**
   * The maximum number of entries per fsync. A power failure can therefore tear at most this many
   * entries.
   */
  public static final int ENTRIES_PER_SYNC = 16;

  private static final Logger LOG = LoggerFactory.getLogger(LogFiles.class);

  /** Lists the files in the order of their entries. */
  List<SegmentFile> list() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(SegmentFile::of)
          .filter(Objects::nonNull)
          .sorted(Comparator.comparingLong(SegmentFile::first))
          .toList();
    }
  }

  /**
   * Checks that there is no gap in the files that contain unapplied entries. A gap among applied
   * entries is harmless, and occurs if Ratis fails to delete an old file.
   *
   * @return the obsolete files before such a harmless gap
   */
  List<SegmentFile> checkNames(LogPosition applied) throws RaftException, IOException {
    List<SegmentFile> files = list();
    long needed = Math.max(0, applied.index() + 1);
    int obsoleteCount = 0;
    for (int i = 0; i < files.size(); i++) {
      SegmentFile file = files.get(i);
      long next = i == 0 ? needed : files.get(i - 1).last() + 1;
      boolean gap = i > 0 && !files.get(i - 1).open() && file.first() > next;
      if (gap && file.first() <= needed) {
        obsoleteCount = i;
      } else if (i == 0 ? file.first() > next : file.first() != next) {
        throw new RaftException.DamagedLog(
            file.path(),
            ("entries starting at %s are missing before this file, and the state machine "
                    + "is at entry %s")
                .formatted(next, applied.index()));
      }
    }
    return files.subList(0, obsoleteCount);
  }

  /**
   * Reads all files, and truncates a torn write at the end of the log. Nothing is changed if a file
   * is damaged.
   */
  List<Segment> read(LogPosition applied) throws RaftException, IOException {
    List<SegmentFile> obsolete = checkNames(applied);
    List<SegmentFile> all = list();
    List<Segment> segments = new ArrayList<>();
    for (SegmentFile found : all.subList(obsolete.size(), all.size())) {
      SegmentFile file = found.equals(all.getLast()) ? finishTruncation(found, applied) : found;
      if (!file.open() || repair(file, applied)) {
        Segment segment = Segment.read(file);
        if (segment == null) {
          throw damaged(file, file.read(), "");
        }
        segments.add(segment);
      }
    }
    delete(obsolete);
    return segments;
  }

  /**
   * Finishes an interrupted truncation by renaming the newest file. This is needed if the process
   * exited after Ratis truncated the file, but before the rename.
   */
  private SegmentFile finishTruncation(SegmentFile file, LogPosition applied) throws IOException {
    SegmentFile.Content content = file.open() ? null : file.read();
    if (content == null || !file.isTruncated(content, applied)) {
      return file;
    }
    SegmentFile renamed = file.renamed(file.first() + content.entries() - 1);
    sync();
    return renamed;
  }

  /**
   * Removes any torn write from the newest file and makes the file durable. If it contains no
   * entries, deletes it and returns false.
   */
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
    // The file is rewritten because Ratis assumes that every entry it reads is durable. A killed
    // process may have left an entry only in the page cache, and after a failed fsync the kernel
    // never writes that entry to disk.
    byte[] bytes = Files.readAllBytes(file.path());
    DurableFiles.write(file.path(), ByteBuffer.wrap(bytes, 0, (int) content.bytes()));
    return true;
  }

  /**
   * Checks that a file's damage is a torn write rather than a disk fault. The two look the same, so
   * the location of the damage decides: only the last write can be torn, and none of that write's
   * entries can have been applied.
   *
   * @return the number of torn entries
   */
  static long checkTorn(SegmentFile file, SegmentFile.Content content, LogPosition applied)
      throws RaftException, IOException {
    long broken = file.first() + content.entries();
    long last = file.lastIntactIndexAfter(content);
    if (applied.index() >= broken) {
      throw damaged(file, content, ", in entry %s, which was already applied".formatted(broken));
    }
    if (last - broken >= ENTRIES_PER_SYNC) {
      throw damaged(file, content, ", and %s entries follow".formatted(last - broken));
    }
    return Math.max(0, last - broken) + 1;
  }

  private static RaftException.DamagedLog damaged(
      SegmentFile file, SegmentFile.Content content, String more) {
    return new RaftException.DamagedLog(
        file.path(), "the file is damaged at byte " + content.bytes() + more);
  }

  /**
   * Deletes the log files that a snapshot covers, because there may be a gap after them. If the
   * last covered entry conflicts with the snapshot, the later files are invalid and are deleted
   * too.
   */
  void deleteThrough(LogPosition position) throws IOException {
    List<SegmentFile> deleted = new ArrayList<>();
    boolean replaced = false;
    for (SegmentFile file : list()) {
      boolean covered = !file.open() && file.last() <= position.index();
      Segment segment = covered ? Segment.read(file) : null;
      if (segment != null) {
        MembersFile.save(directory, segment);
        replaced = file.last() == position.index() && segment.last().term() != position.term();
      }
      if (covered || replaced) {
        deleted.add(file);
      }
    }
    delete(deleted);
  }

  /**
   * Deletes the given files, newest first. The order matters if the process crashes midway, because
   * a superseded file is detected by reading its predecessor.
   */
  void delete(List<SegmentFile> files) throws IOException {
    for (SegmentFile file : files.reversed()) {
      Files.deleteIfExists(file.path());
    }
    if (!files.isEmpty()) {
      sync();
    }
  }

  /** Durably appends entries in a new file. */
  void append(List<LogEntryProto> entries) throws IOException {
    long first = entries.getFirst().getIndex();
    for (SegmentFile file : list()) {
      if (file.open()) {
        SegmentFile _ = file.renamed(first - 1);
      }
    }
    SegmentFile.open(directory, first).write(entries);
    sync();
  }

  /**
   * Finds the newest files whose total size is at least {@code bytes}, and returns the index of the
   * entry just before them. Returns -1 if there is no such entry.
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
   * Syncs the directory, so that file creations and renames are durable. Ratis syncs only the
   * files, so after a power failure a member could otherwise vote twice in the same term.
   */
  public void sync() throws IOException {
    DurableFiles.syncDirectory(directory);
  }

  /** Durably saves a committed configuration, unless a newer one is already saved. */
  public void saveMembers(LogEntryProto members) throws IOException {
    MembersFile.save(directory, members);
    sync();
  }
}
