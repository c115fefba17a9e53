package dev.rowan.backup.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.rowan.dialects.LogRow;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects the keys of an import whose newest value is too large for a request, because clients
 * could not update them. Not thread safe.
 */
final class OversizedKeys {
  /** A bound for a transaction's fields other than keys and values. */
  private static final int OVERHEAD_BYTES = 128;

  /** kube-apiserver's update names the key in a comparison, a put and a read. */
  private static final int KEYS_PER_UPDATE = 3;

  private static final int KEYS_MAX = 1_000;

  private final long requestBytesMax;
  private final Set<ByteString> keys = new LinkedHashSet<>();

  OversizedKeys(long requestBytesMax) {
    this.requestBytesMax = requestBytesMax;
  }

  void add(LogRow row) {
    long bytes = OVERHEAD_BYTES + (long) KEYS_PER_UPDATE * row.key().size() + row.value().size();
    if (bytes > requestBytesMax && keys.size() < KEYS_MAX) {
      keys.add(row.key());
    } else if (bytes <= requestBytesMax && !keys.isEmpty()) {
      keys.remove(row.key());
    }
  }

  /** The keys, with escapes for bytes that aren't printable. */
  List<String> names() {
    return keys.stream().map(TextFormat::escapeBytes).toList();
  }
}
