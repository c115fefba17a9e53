package dev.rowan.mirror.source;

/**
 * Indicates that the mirror can no longer follow its source. The message is a single line intended
 * for the operator.
 */
public final class SourceLostException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private static final String NEW_MIRROR =
      "Point the clients at the source, delete Rowan's store, and restart Rowan to create a new"
          + " mirror. If the source has lost data that Rowan has, or if a failover or a restore has"
          + " rolled back an earlier rowan switch, stop the source instead, start Rowan, and run"
          + " rowan switch --force";

  /** The description of the problem, without the remedy. */
  public final String reason;

  /** Whether the source's revisions conflict with the mirror's, for example after a restore. */
  public final boolean diverged;

  public static SourceLostException diverged(String reason) {
    return new SourceLostException(reason, NEW_MIRROR, true);
  }

  /** Returns the exception for a revision that the mirror's database has rejected. */
  public static SourceLostException refused() {
    return new SourceLostException(
        "the database refuses the source's next revision",
        "If the error in the previous log line names a limit, raise that limit and restart Rowan."
            + " Otherwise point the clients at the source, and create a new mirror",
        false);
  }

  public SourceLostException(String reason) {
    this(reason, NEW_MIRROR, false);
  }

  private SourceLostException(String reason, String remedy, boolean diverged) {
    super(reason + ". " + remedy);
    this.reason = reason;
    this.diverged = diverged;
  }
}
