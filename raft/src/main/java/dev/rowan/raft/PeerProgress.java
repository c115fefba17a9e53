package dev.rowan.raft;

import java.time.Duration;

/**
 * The replication progress of another member, as seen by the leader.
 *
 * @param matchIndex the index of the last entry that the member has on disk, or -1 if that isn't
 *     known yet
 * @param sinceContact the time since the member last responded to the leader
 */
public record PeerProgress(long peerId, long matchIndex, Duration sinceContact) {}
