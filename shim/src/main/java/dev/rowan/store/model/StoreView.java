package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import java.util.function.ObjLongConsumer;
import java.util.stream.LongStream;

/**
 * An immutable view that maps the store's keys to their rows in the log, up to a fixed revision.
 */
public interface StoreView {
  /** Returns the latest revision in this view. */
  long revision();

  /** Returns the oldest readable revision, or -1 before the first compaction. */
  long compactRevision();

  /** Returns whether the log still contains rows that a compaction has made unreadable. */
  boolean awaitsPruning();

  /** Returns the number of batches in the log. */
  long position();

  /**
   * Returns the id of the key's visible row at the given revision. The result is 0 if the key
   * didn't exist at that revision, and -1 if no change to the key is retained.
   */
  long rowAt(ByteString key, long atRevision);

  /** Returns the row ids of all live keys. */
  LongStream liveRows();

  /** Visits each live key and its row id, in key order. */
  void forEachKey(ObjLongConsumer<ByteString> visitor);
}
