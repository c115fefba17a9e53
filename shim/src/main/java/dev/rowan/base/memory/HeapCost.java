package dev.rowan.base.memory;

import dev.rowan.support.Memory;

/** Conservative estimates of the heap that data needs, which are valid for every database. */
public final class HeapCost {

  /** The objects of a change in the batch, in the driver and in the index's copied nodes. */
  private static final long CHANGE_BYTES = 450;

  /** A driver's buffer grows by doubling, and a quorum member both encodes and decodes a batch. */
  private static final long KEY_COPIES = 4;

  private static final long VALUE_COPIES = 3;

  /**
   * The size of a G1 region, as set in jvm.options. G1 allocates whole regions for any array larger
   * than half a region. The small profile uses a collector without regions.
   */
  private static final long REGION_BYTES = Memory.isSmallProfile() ? 1 : 1 << 20;

  private HeapCost() {}

  /**
   * Returns the heap that changes need until they are published, whether they come from a client,
   * an expiry, a mirror's source or another instance.
   *
   * @param keyBytes the total length of their keys
   */
  public static long ofRevision(long changes, long keyBytes, long valueBytes) {
    return changes * CHANGE_BYTES + keyBytes * KEY_COPIES + valueBytes * VALUE_COPIES;
  }

  /** Returns the heap for data that consists mostly of one array. */
  public static long ofArray(long bytes) {
    return bytes > REGION_BYTES / 2 ? Math.ceilDiv(bytes, REGION_BYTES) * REGION_BYTES : bytes;
  }
}
