package dev.rowan.raft;

/**
 * The initial state of a member, as recorded in its directory.
 *
 * @param hasLog whether the member has created its Raft log. A member without a log has never voted
 * @param initialMembers the cluster's initial members in the application's format, or empty if they
 *     are unknown
 */
public record BootstrapState(boolean hasLog, String initialMembers) {}
