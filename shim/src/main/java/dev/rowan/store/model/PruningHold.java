package dev.rowan.store.model;

/**
 * A reader's temporary hold on a revision, which keeps this instance from pruning the rows that the
 * reader still needs. Other instances that share the log are unaware of it. Thread-safe.
 */
public interface PruningHold extends AutoCloseable {
  /** Returns whether the hold still protects its rows from pruning. */
  boolean isHeld();

  /**
   * Moves the hold to a later revision and restarts its timeout. Has no effect on a hold that has
   * already expired or been released.
   */
  void advance(long later);

  /**
   * Allows urgent pruning to shorten this hold. Pruning is urgent while a client is waiting for it,
   * or the store is running out of space.
   *
   * @param requestAdvance a callback that asks the holder to advance within two seconds; it must
   *     not block
   */
  void yieldTo(Runnable requestAdvance);

  @Override
  void close();
}
