package dev.rowan.raft;

import java.io.IOException;

/**
 * Thrown if this member's store has diverged from the leader's, or has a different origin.
 * Restarting the member doesn't help.
 */
public final class OtherStoreException extends IOException {

  public OtherStoreException(String evidence) {
    super("this member's store differs from that of the other members: " + evidence);
  }
}
