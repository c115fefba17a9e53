package dev.rowan.store.model;

/**
 * The newest revisions in a row that this instance has made by expiring leases. All other revisions
 * count as clients' writes.
 *
 * @param after the revision before the first of them
 * @param through the last of them
 */
public record Expiries(long after, long through) {
  public static final Expiries NONE = new Expiries(0, 0);

  /** Adds later revisions. They replace these unless they follow at once. */
  public Expiries plus(Expiries later) {
    if (later.after == later.through) {
      return this;
    }
    return later.after == through ? new Expiries(after, later.through) : later;
  }

  /** Whether no client has written after one revision, up to and including another. */
  public boolean cover(long from, long to) {
    return to <= from || (after <= from && to <= through);
  }
}
