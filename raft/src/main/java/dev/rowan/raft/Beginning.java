package dev.rowan.raft;

/**
 * The initial state of a directory's member.
 *
 * @param begun whether the member has begun a log. Until then it has never voted
 * @param first the cluster's first members, in the application's form; empty if they are unknown
 */
public record Beginning(boolean begun, String first) {}
