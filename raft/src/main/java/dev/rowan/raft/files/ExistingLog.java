package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * The state of a member's directory at startup.
 *
 * @param applied the state machine's position
 * @param members the configuration entry in effect at that position, or null if there is none
 * @param entryBytesMax the size of the largest entry in the log
 */
public record ExistingLog(
    LogPosition applied, @Nullable LogEntryProto members, int entryBytesMax) {}
