package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * The state of a member's directory at startup.
 *
 * @param applied the state machine's position
 * @param members the entry with the members at that position; null if the log never had one there
 * @param entryBytesMax size of the log's largest entry
 */
public record FoundLog(LogPosition applied, @Nullable LogEntryProto members, int entryBytesMax) {}
