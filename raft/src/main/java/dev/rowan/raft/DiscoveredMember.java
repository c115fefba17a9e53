package dev.rowan.raft;

import com.google.protobuf.ByteString;

/**
 * The identity of the member that was discovered at an address.
 *
 * @param description the result of that member's {@link PeerCalls#describe}
 */
public record DiscoveredMember(long clusterId, long memberId, ByteString description) {}
