package dev.rowan.raft;

/** The ids of the cluster and the member that a log directory belongs to. They never change. */
public record MemberIdentity(long clusterId, long memberId) {}
