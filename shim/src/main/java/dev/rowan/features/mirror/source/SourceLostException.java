package dev.rowan.features.mirror.source;

/**
 * Indicates that the mirror can no longer follow its source. The message is a single line intended
 * for the operator.
 */
public final class SourceLostException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The description of the problem, without the remedy. */
  public final String reason;

  /** Whether the source's revisions conflict with the mirror's, for example after a restore. */
  public final boolean diverged;

  public static SourceLostException diverged(String reason) {
    return new SourceLostException(reason, true);
  }

  public SourceLostException(String reason) {
    this(reason, false);
  }

  private SourceLostException(String reason, boolean diverged) {
    super(
        reason
            + ". Point the clients at the source, delete Rowan's store, and restart Rowan to"
            + " create a new mirror. If the source has lost data that Rowan has, or if a failover"
            + " or a restore has rolled back an earlier rowan switch, stop the source instead,"
            + " start Rowan, and run rowan switch --force");
    this.reason = reason;
    this.diverged = diverged;
  }
}
