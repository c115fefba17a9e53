package dev.rowan.raft;

/**
 * A member of the cluster.
 *
 * @param id the member's id, which is never 0 and is never reused for another member
 * @param address the address at which other members reach this one, in the format of {@link
 *     PeerAddress#endpoint}
 */
public record Peer(long id, String address, Role role) {

  /** Whether a member votes. */
  public enum Role {
    VOTER,
    /** Receives every entry, but neither votes nor becomes the leader. */
    LEARNER
  }

  public Peer {
    if (id == 0) {
      throw new IllegalArgumentException("a member id must not be 0");
    }
    PeerAddress.parse(address);
  }
}
