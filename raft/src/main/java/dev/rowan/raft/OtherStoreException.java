package dev.rowan.raft;

import java.io.IOException;

/**
 * Thrown if the leader's store doesn't descend from this member's store. Restarting doesn't fix
 * this.
 */
public final class OtherStoreException extends IOException {

  public OtherStoreException(String evidence) {
    super("this member's store differs from that of the other members: " + evidence);
  }
}
