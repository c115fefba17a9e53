package dev.rowan.raft;

import java.io.IOException;

/** The leader's store doesn't descend from this member's. A restart doesn't help. */
public final class OtherStoreException extends IOException {

  public OtherStoreException(String evidence) {
    super("this member's store differs from the others': " + evidence);
  }
}
