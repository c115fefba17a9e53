package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * What a member finds in its folder.
 *
 * @param applied the state machine's position
 * @param members the entry with the members at that position; null if the log never had one there
 */
public record FoundLog(LogPosition applied, @Nullable LogEntryProto members) {}
