package dev.rowan.it.linearizability;

/**
 * Records that, at a certain time, a client knew that the store had reached a certain position in
 * the total order.
 *
 * @param time the time of the observation, from {@link System#nanoTime}
 * @param position the observed position; see {@link OrderedOperation}
 * @param observer a description of the observer, for use in failure messages
 */
record Observation(long time, long position, String observer) {
  /** Creates an observation for a revision that a client received. */
  static Observation of(long time, long revision, String observer) {
    return new Observation(time, OrderedOperation.after(revision), observer);
  }
}
