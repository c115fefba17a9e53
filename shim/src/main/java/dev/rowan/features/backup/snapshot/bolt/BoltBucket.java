package dev.rowan.features.backup.snapshot.bolt;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** A bucket that is being written, with keys in unsigned byte order. Not thread-safe. */
public final class BoltBucket {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final Level leaves;
  private @Nullable ByteString lastKey;

  BoltBucket(PageWriter pages) {
    this.leaves = Level.ofLeaves(pages);
  }

  /** Writes an entry. Keys must be written in ascending order. */
  public void put(ByteString key, ByteString value) throws IOException {
    put(key, value, 0);
  }

  void put(ByteString key, ByteString value, int flags) throws IOException {
    if (lastKey != null && ORDER.compare(lastKey, key) >= 0) {
      throw new IllegalArgumentException("keys are not in ascending order");
    }
    lastKey = key;
    leaves.add(Element.leaf(key, value, flags));
  }

  long finish() throws IOException {
    return leaves.finish();
  }
}
