package dev.rowan.raft;

/**
 * A member of the cluster.
 *
 * @param id not 0; never used again for another member
 * @param address the place of a {@link PeerAddress} at which the others reach the member
 */
public record Peer(long id, String address, Role role) {

  /** Whether a member votes. */
  public enum Role {
    VOTER,
    /** Gets every entry, but doesn't vote or lead. */
    LEARNER
  }

  public Peer {
    if (id == 0) {
      throw new IllegalArgumentException("0 is no member's id");
    }
    PeerAddress.parse(address);
  }
}
