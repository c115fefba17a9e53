package dev.rowan.features.history;

/**
 * How far back the history is complete.
 *
 * @param startMillis the time of the oldest state that can be read, or 0 if no time is known
 * @param shortened whether changes within the retention period have been deleted. A history that
 *     was enabled recently is short, but not shortened
 */
public record HistoryReach(long startMillis, boolean shortened) {
  public static final HistoryReach UNKNOWN = new HistoryReach(0, false);

  /** Returns the age of the oldest state in milliseconds, or 0 if it is unknown. */
  public long millis(long nowMillis) {
    return startMillis == 0 ? 0 : Math.max(0, nowMillis - startMillis);
  }
}
