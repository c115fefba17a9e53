package dev.rowan.raft;

/**
 * The status of a member. The fields are read one at a time, not atomically.
 *
 * @param leaderId the leader's id, or 0 if no leader is known
 * @param commitIndex the last entry that this member knows to be committed
 * @param lastIndex the last entry in this member's log, whether committed or not
 * @param appliedIndex the last entry that this member's state machine has applied
 */
public record RaftStatus(
    long term,
    long leaderId,
    boolean leader,
    boolean learner,
    long commitIndex,
    long lastIndex,
    long appliedIndex) {}
