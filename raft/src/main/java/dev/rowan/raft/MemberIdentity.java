package dev.rowan.raft;

/** The cluster and the member that a directory belongs to. They never change. */
public record MemberIdentity(long clusterId, long memberId) {}
