package dev.rowan.backup.snapshot;

/** Receives the progress of a transfer, for each row. So implementations must be fast. */
public interface Progress {
  /** Ignores the progress. */
  Progress IGNORED = (done, all) -> {};

  /**
   * Reports progress.
   *
   * @param done part of {@code all}, in any unit
   */
  void at(long done, long all);

  /** Reports one of several steps of equal length, from 0. */
  default Progress step(int step, int steps) {
    return (done, all) -> at(done + step * all, steps * all);
  }

  /** Reports a step that is the first half of this transfer. */
  default Progress firstHalf() {
    return step(0, 2);
  }

  /** Reports a step that is the second half of this transfer. */
  default Progress secondHalf() {
    return step(1, 2);
  }
}
