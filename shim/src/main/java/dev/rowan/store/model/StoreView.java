package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import java.util.function.ObjLongConsumer;
import java.util.stream.LongStream;

/** Which rows of the log hold the store's keys, up to one revision. Immutable. */
public interface StoreView {
  /** The newest revision. */
  long revision();

  /** The oldest readable revision; -1 before the first compaction. */
  long compactRevision();

  /** Whether the log still has rows that a compaction has made unreadable. */
  boolean awaitsPruning();

  /** The number of batches in the log. */
  long position();

  /**
   * The id of the row that a read of a key returns; 0 if the key didn't exist then, and -1 if no
   * change of it is kept.
   */
  long rowAt(ByteString key, long atRevision);

  /** The ids of the rows of all live keys. */
  LongStream liveRows();

  /** Visits the live keys in their order, each with the id of its row. */
  void forEachKey(ObjLongConsumer<ByteString> visitor);
}
