package dev.rowan.it.linearizability;

/**
 * An operation and its position in the total order. A write is placed at its revision. Any other
 * operation is placed directly after the revision in its response.
 */
record OrderedOperation(Operation operation, long revision, boolean wrote) {
  /**
   * Returns the position in the total order: {@code 2 * revision} for a write, and {@code 2 *
   * revision + 1} for any other operation. Operations between the same two writes share a position,
   * because they change nothing.
   */
  long position() {
    return wrote ? at(revision) : after(revision);
  }

  static long at(long revision) {
    return 2 * revision;
  }

  static long after(long revision) {
    return 2 * revision + 1;
  }
}
