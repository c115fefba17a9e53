package dev.rowan.follow.source;

/** The copy cannot follow its source any more. The message is one line for the operator. */
public final class SourceLost extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** What happened, without the way out. */
  public final String reason;

  /** Whether the source has other revisions than the copy, as after a restore. */
  public final boolean diverged;

  public static SourceLost diverged(String reason) {
    return new SourceLost(reason, true);
  }

  public SourceLost(String reason) {
    this(reason, false);
  }

  private SourceLost(String reason, boolean diverged) {
    super(
        reason
            + ". Point the clients at the source, delete Rowan's store, and start Rowan again for a"
            + " new copy. If the source has lost data that Rowan has, or if a failover or a restore"
            + " has taken back rowan switch, stop the source instead, start Rowan and run rowan switch --force");
    this.reason = reason;
    this.diverged = diverged;
  }
}
