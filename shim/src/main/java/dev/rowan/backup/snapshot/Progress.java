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

  /** Reports a step that is the first half of this transfer. */
  default Progress firstHalf() {
    return (done, all) -> at(done, 2 * all);
  }

  /** Reports a step that is the second half of this transfer. */
  default Progress secondHalf() {
    return (done, all) -> at(done + all, 2 * all);
  }
}
