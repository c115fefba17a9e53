package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.ResourceName;
import dev.rowan.store.model.SettingKeys;
import dev.rowan.store.model.SettingKeys.Limit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The size limits of prefixes. A limit that is stored in the store replaces the one from {@code
 * --quota-limits}. Thread-safe.
 *
 * @param stored whether to look for stored limits
 */
record PrefixLimits(Map<ByteString, Long> configured, boolean stored) {
  static final PrefixLimits NONE = new PrefixLimits(Map.of(), false);

  private static final KeyRange STORED = KeyRange.withPrefix(SettingKeys.LIMITS);

  static long countStored(KeyIndexView view) {
    return view.count(STORED.from(), STORED.to());
  }

  private boolean hasStored(KeyIndexView view) {
    return stored && countStored(view) > 0;
  }

  boolean isEmpty(KeyIndexView view) {
    return configured.isEmpty() && !hasStored(view);
  }

  Map<ByteString, Long> all(KeyIndexView view) {
    Map<ByteString, Long> all = new LinkedHashMap<>(configured);
    if (stored) {
      forEach(STORED, view, limit -> all.put(limit.prefix(), limit.bytes()));
    }
    return all;
  }

  /** Returns the limits that apply to a key. */
  Map<ByteString, Long> of(ByteString key, KeyIndexView view) {
    Map<ByteString, Long> found = new LinkedHashMap<>();
    configured.forEach((prefix, bytes) -> {
      if (key.startsWith(prefix)) {
        found.put(prefix, bytes);
      }
    });
    int end = hasStored(view) ? ResourceName.afterSlash(key, 0) : 0;
    for (; end > 0; end = ResourceName.afterSlash(key, end)) {
      forEach(
          KeyRange.withPrefix(Limit.keyStart(key.substring(0, end))),
          view,
          limit -> {
            if (key.startsWith(limit.prefix())) {
              found.put(limit.prefix(), limit.bytes());
            }
          });
    }
    return found;
  }

  private static void forEach(KeyRange keys, KeyIndexView view, Consumer<Limit> visitor) {
    view.forEachLive(
        keys.from(),
        keys.to(),
        (entry, _) -> {
          Limit limit = Limit.of(UnsafeByteOperations.unsafeWrap(entry.key()));
          if (limit != null) {
            visitor.accept(limit);
          }
          return true;
        });
  }
}
