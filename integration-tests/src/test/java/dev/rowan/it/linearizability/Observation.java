package dev.rowan.it.linearizability;

/**
 * A moment at which a client knew that the store had reached a place in the order.
 *
 * @param time in {@link System#nanoTime}
 * @param place the observed place, see {@link Placed}
 * @param by the observer, for findings
 */
record Observation(long time, long place, String by) {
  /** A client received a revision. */
  static Observation of(long time, long revision, String by) {
    return new Observation(time, Placed.after(revision), by);
  }
}
