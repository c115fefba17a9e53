package dev.rowan.raft.ratis;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/** Reads entries from Ratis' log, while Ratis may delete old ones. May wait for the disk. */
final class LogEntries {
  private LogEntries() {}

  /** Reads as many entries as fit into an append; none if the first one was deleted. */
  static List<LogEntryProto> read(RaftLog log, long first, long bytesMax) throws IOException {
    List<LogEntryProto> entries = new ArrayList<>();
    long bytes = 0;
    for (long index = first, end = log.getNextIndex(); index < end; index++) {
      LogEntryProto entry = entry(log, index);
      bytes += entry == null ? 0 : entry.getSerializedSize() + Long.BYTES;
      if (entry == null || (bytes > bytesMax && !entries.isEmpty())) {
        break;
      }
      entries.add(entry);
    }
    return entries;
  }

  /** Returns null if the entry was deleted. Fails if its file is missing or damaged. */
  private static @Nullable LogEntryProto entry(RaftLog log, long index) throws IOException {
    try {
      LogEntryProto entry = log.get(index);
      if (entry != null || index < log.getStartIndex()) {
        return entry;
      }
      throw new IOException("entry " + index + " is missing in its file");
    } catch (IOException e) {
      if (index < log.getStartIndex()) {
        return null;
      }
      throw new IOException("Raft's log is damaged at entry " + index + ": " + e.getMessage(), e);
    }
  }
}
