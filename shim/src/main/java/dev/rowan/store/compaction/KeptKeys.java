package dev.rowan.store.compaction;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.dialects.History;
import dev.rowan.store.index.ClusterPrefix;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.model.HistoryConfig;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Tests whether the history retains a key's rows, and remembers the prefixes for which it doesn't,
 * so that the history can record them before their rows are dropped. Thread-safe.
 */
public final class KeptKeys implements Predicate<byte[]> {
  private final HistoryConfig config;
  private final KeyIndex index;
  private final Set<ByteString> dropped = ConcurrentHashMap.newKeySet();

  public KeptKeys(HistoryConfig config, KeyIndex index) {
    this.config = config;
    this.index = index;
  }

  @Override
  public boolean test(byte[] bytes) {
    ByteString key = UnsafeByteOperations.unsafeWrap(bytes);
    for (ByteString prefix : config.excludedWith(ClusterPrefix.orDefault(key, index.view()))) {
      if (key.startsWith(prefix)) {
        dropped.add(prefix);
        return false;
      }
    }
    return bytes.length <= History.KEY_BYTES_MAX;
  }

  Set<ByteString> dropped() {
    return Set.copyOf(dropped);
  }
}
