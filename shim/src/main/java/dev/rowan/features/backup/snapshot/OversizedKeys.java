package dev.rowan.features.backup.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.rowan.dialects.LogRow;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects the imported keys whose latest value is too large for a request. These keys are reported
 * because clients can't update them. Not thread-safe.
 */
final class OversizedKeys {
  /** An upper bound for the size of a transaction's fields other than keys and values. */
  private static final int OVERHEAD_BYTES = 128;

  /**
   * An update by kube-apiserver contains the key three times: in a comparison, a put and a read.
   */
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

  /** Returns the keys, with non-printable bytes escaped. */
  List<String> names() {
    return keys.stream().map(TextFormat::escapeBytes).toList();
  }
}
