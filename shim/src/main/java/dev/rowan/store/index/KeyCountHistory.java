package dev.rowan.store.index;

import dev.rowan.dialects.RowId;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The most recent key creations and deletions, in id order. They are used to compute the number of
 * keys at an older revision. An instance is effectively immutable: newer instances share its
 * chunks, but only append to them.
 */
final class KeyCountHistory {
  private static final int CHUNK = 1024;

  /**
   * The maximum number of chunks, which is enough for 65,536 changes. Beyond that, scanning the
   * index costs about the same as using this history.
   */
  private static final int CHUNKS_MAX = 64;

  private final Chunk[] chunks;

  /** The number of changes in the last chunk. */
  private final int used;

  /** The history contains every change after this revision. */
  private final long floorRevision;

  private KeyCountHistory(Chunk[] chunks, int used, long floorRevision) {
    this.chunks = chunks;
    this.used = used;
    this.floorRevision = floorRevision;
  }

  /** Returns an empty history that starts after the given revision. */
  static KeyCountHistory after(long revision) {
    return new KeyCountHistory(new Chunk[0], CHUNK, revision);
  }

  /**
   * Returns a history with one more change. Only the writer may call this method, and only on the
   * latest instance.
   */
  KeyCountHistory plus(long id, byte[] key, boolean created) {
    KeyCountHistory grown = used < CHUNK ? this : withNewChunk();
    grown.chunks[grown.chunks.length - 1].set(grown.used, created ? id : ~id, key);
    return new KeyCountHistory(grown.chunks, grown.used + 1, grown.floorRevision);
  }

  private KeyCountHistory withNewChunk() {
    boolean full = chunks.length == CHUNKS_MAX;
    Chunk[] next = Arrays.copyOfRange(chunks, full ? 1 : 0, chunks.length + 1);
    next[next.length - 1] = new Chunk();
    return new KeyCountHistory(next, 0, full ? chunks[0].revision(CHUNK - 1) : floorRevision);
  }

  /**
   * Returns the number of changes after a revision, or -1 if the history doesn't go back that far.
   */
  int since(long revision) {
    if (revision < floorRevision) {
      return -1;
    }
    int changes = 0;
    for (int c = chunks.length - 1; c >= 0; c--) {
      int length = length(c);
      int first = chunks[c].firstAfter(revision, length);
      changes += length - first;
      if (first > 0) {
        break;
      }
    }
    return changes;
  }

  /**
   * Returns the number of creations minus the number of deletions in a key range, considering only
   * the last {@code newest} changes.
   */
  long netCreations(byte[] from, byte @Nullable [] to, int newest) {
    long netCreations = 0;
    int left = newest;
    for (int c = chunks.length - 1; left > 0; c--) {
      int length = length(c);
      int first = Math.max(0, length - left);
      netCreations += chunks[c].netCreations(from, to, first, length);
      left -= length - first;
    }
    return netCreations;
  }

  private int length(int chunk) {
    return chunk == chunks.length - 1 ? used : CHUNK;
  }

  private static final class Chunk {
    /** Row ids. A deletion is stored as {@code ~id}. */
    private final long[] ids = new long[CHUNK];

    private final byte[][] keys = new byte[CHUNK][];

    void set(int at, long signedId, byte[] key) {
      ids[at] = signedId;
      keys[at] = key;
    }

    long revision(int at) {
      return RowId.revision(ids[at] < 0 ? ~ids[at] : ids[at]);
    }

    int firstAfter(long revision, int length) {
      int low = 0;
      int high = length;
      while (low < high) {
        int middle = (low + high) >>> 1;
        if (revision(middle) <= revision) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return low;
    }

    int netCreations(byte[] from, byte @Nullable [] to, int first, int end) {
      int netCreations = 0;
      for (int i = first; i < end; i++) {
        boolean inside =
            Arrays.compareUnsigned(keys[i], from) >= 0
                && (to == null || Arrays.compareUnsigned(keys[i], to) < 0);
        netCreations += inside ? (ids[i] < 0 ? -1 : 1) : 0;
      }
      return netCreations;
    }
  }
}
