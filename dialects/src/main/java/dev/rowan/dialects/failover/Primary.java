package dev.rowan.dialects.failover;

/**
 * The database server that is the primary for a log at one point in time.
 *
 * @param fingerprint identifies the server, and is cheap enough to compare in every statement. A
 *     restart may change it. {@link #ANY} if all reachable servers have the same commits
 * @param restored whether the server has a point-in-time recovery target, which indicates that an
 *     operator restored it
 */
public record Primary(long fingerprint, Timeline timeline, boolean restored) {
  /** The fingerprint that matches every server. */
  public static final long ANY = 0;

  public static final Primary OF_FILE = new Primary(ANY, Timeline.OF_FILE, false);
}
