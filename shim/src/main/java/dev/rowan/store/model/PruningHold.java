package dev.rowan.store.model;

/** Delays pruning by this instance. Other instances of a shared log don't know it. Any thread. */
public interface PruningHold extends AutoCloseable {
  /** Whether the rows are still kept. */
  boolean isHeld();

  /** Moves the hold to a later revision, and starts its time again. An ended hold stays ended. */
  void advance(long later);

  /**
   * Lets urgent pruning shorten this hold. Pruning is urgent while a client waits for it.
   *
   * @param moveOn asks the holder to advance within two seconds. Must not block
   */
  void yieldTo(Runnable moveOn);

  /** Gives a hold that {@linkplain #yieldTo yields} two seconds, if it delays a compaction. */
  void shorten();

  @Override
  void close();
}
