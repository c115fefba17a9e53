package dev.rowan.it.linearizability;

/**
 * An operation and its place in the total order. A write is at its revision. Any other operation is
 * directly after the revision in its response.
 */
record Placed(Operation operation, long revision, boolean wrote) {
  /**
   * The place as a number: {@code 2 * revision} for a write, and one more for other operations.
   * Operations between the same two writes change nothing, so they share a place.
   */
  long place() {
    return wrote ? at(revision) : after(revision);
  }

  static long at(long revision) {
    return 2 * revision;
  }

  static long after(long revision) {
    return 2 * revision + 1;
  }
}
