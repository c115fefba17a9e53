package dev.rowan.base.command;

/**
 * Receives the progress of a transfer. It is called for every row, so implementations must be fast.
 */
public interface Progress {
  /** Ignores the progress. */
  Progress IGNORED = (done, all) -> {};

  /**
   * Reports progress.
   *
   * @param done how much of {@code all} has been completed, in any unit
   */
  void at(long done, long all);

  /**
   * Returns a listener that maps one step's progress to the overall progress. All steps have the
   * same weight. Steps are numbered from 0.
   */
  default Progress step(int step, int steps) {
    return (done, all) -> at(done + step * all, steps * all);
  }

  /** Returns a listener for a step that makes up the first half of this transfer. */
  default Progress firstHalf() {
    return step(0, 2);
  }

  /** Returns a listener for a step that makes up the second half of this transfer. */
  default Progress secondHalf() {
    return step(1, 2);
  }
}
