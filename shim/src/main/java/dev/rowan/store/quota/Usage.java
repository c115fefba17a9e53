package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.proto.rowanpb.QuotaBaseline;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.index.Measure;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The sizes of the store and of its large key owners at one point in time. Immutable.
 *
 * <p>Large owners are found by sampling. If all rows were laid out in key order, each owner would
 * occupy one contiguous range of bytes. An owner that uses at least 1/256 of the store must
 * therefore contain one of 256 evenly spaced offsets. The index can look up those offsets in about
 * a millisecond, regardless of the number of owners.
 *
 * @param usedBytes the size that counts towards the quota
 */
record Usage(Map<KeyOwner, Long> owners, long usedBytes) {
  private static final int PROBES = 256;

  static Usage of(Measure measure, KeyIndexView view, long usedBytes) {
    long total = measure.kept(view.bytes());
    long step = step(total);
    Map<KeyOwner, Long> owners = new HashMap<>(Map.of(KeyOwner.STORE, total));
    for (long offset = 0; offset < total; offset += step) {
      ByteString key = UnsafeByteOperations.unsafeWrap(view.entryAtByte(measure, offset).key());
      for (KeyOwner owner : KeyOwner.of(key, view)) {
        if (owners.computeIfAbsent(owner, each -> measure.kept(each.bytes(view))) < step) {
          break;
        }
      }
    }
    owners.values().removeIf(bytes -> bytes < step);
    return new Usage(Map.copyOf(owners), usedBytes);
  }

  private static long step(long totalBytes) {
    return Math.max(1, Math.ceilDiv(totalBytes, PROBES));
  }

  /** Returns an owner's size in bytes, or 0 if the owner is too small to be tracked. */
  long bytes(KeyOwner owner) {
    return owners.getOrDefault(owner, 0L);
  }

  /** Returns an owner's size in bytes, or an upper bound if it is too small to be tracked. */
  long bytesAtMost(KeyOwner owner) {
    return owners.getOrDefault(owner, step(bytes(KeyOwner.STORE)) - 1);
  }

  /** Returns the enclosing owner, or null if the given owner is a resource or the whole store. */
  @Nullable KeyOwner parent(KeyOwner owner) {
    ByteString prefix = owner.prefix();
    for (int end = prefix.size() - (owner.singleKey() ? 0 : 1); end > 0; end--) {
      if (prefix.byteAt(end - 1) == '/') {
        var above = new KeyOwner(prefix.substring(0, end), false);
        if (owners.containsKey(above)) {
          return above;
        }
      }
    }
    return owner.singleKey() ? KeyOwner.STORE : null;
  }

  /**
   * Returns the compression ratio: the size according to the index, divided by the size that counts
   * towards the quota. PostgreSQL compresses large values. A flood may compress less well than the
   * existing data, so the ratio for the recent growth is used if it is lower.
   */
  double compressionSince(Usage earlier) {
    double whole = (double) bytes(KeyOwner.STORE) / Math.max(1, usedBytes);
    double grown = bytes(KeyOwner.STORE) - earlier.bytes(KeyOwner.STORE);
    return Math.min(whole, Math.max(1, grown / Math.max(1, usedBytes - earlier.usedBytes)));
  }

  ByteString encode() {
    QuotaBaseline.Builder message = QuotaBaseline.newBuilder().setUsedBytes(usedBytes);
    owners.forEach((owner, bytes) -> message.addOwners(owner.message(bytes)));
    return message.build().toByteString();
  }

  static Usage decode(ByteString blob) throws InvalidProtocolBufferException {
    Map<KeyOwner, Long> owners = new HashMap<>();
    QuotaBaseline message = QuotaBaseline.parseFrom(blob);
    for (QuotaOwner each : message.getOwnersList()) {
      owners.put(new KeyOwner(each.getPrefix(), each.getSingleKey()), each.getBytes());
    }
    return new Usage(Map.copyOf(owners), message.getUsedBytes());
  }
}
