package dev.rowan.store.index;

import dev.rowan.store.index.KeyIndexView.Bytes;

/** The two kinds of space that keys use. A store is full when it runs out of either. */
public enum Measure {
  /** Rows in the database. */
  STORAGE,
  /** Entries in the index. */
  MEMORY;

  /** Returns the size of everything that has not been pruned. */
  public long kept(Bytes bytes) {
    return this == STORAGE ? bytes.kept() : bytes.heap();
  }

  /** Returns how much a compaction at the latest revision would free. */
  public long reclaimable(Bytes bytes) {
    return kept(bytes) - (this == STORAGE ? bytes.live() : bytes.liveHeap());
  }

  long kept(Node node) {
    return this == STORAGE ? node.keptBytes : node.heapBytes;
  }

  long kept(KeyEntry entry) {
    return this == STORAGE ? entry.keptBytes() : entry.heapBytes();
  }
}
