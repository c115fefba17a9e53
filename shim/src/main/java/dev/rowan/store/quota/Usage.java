package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.proto.rowanpb.QuotaBaseline;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.store.index.KeyIndexView;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of the store and of its large owners at one moment. Immutable.
 *
 * <p>If all rows are laid out in key order, an owner is one stretch of bytes. An owner with at
 * least 1/256 of the store therefore holds one of 256 evenly spaced bytes, and the index finds
 * these in about a millisecond, however many owners there are.
 *
 * @param usedBytes the size that counts against the quota
 */
record Usage(Map<KeyOwner, Long> owners, long usedBytes) {
  private static final int PROBES = 256;

  static Usage of(KeyIndexView view, long usedBytes) {
    long total = view.bytes().kept();
    long step = Math.max(1, Math.ceilDiv(total, PROBES));
    Map<KeyOwner, Long> owners = new HashMap<>(Map.of(KeyOwner.STORE, total));
    for (long offset = 0; offset < total; offset += step) {
      ByteString key = UnsafeByteOperations.unsafeWrap(view.entryAtByte(offset).key());
      for (KeyOwner owner : KeyOwner.of(key, view)) {
        if (owners.computeIfAbsent(owner, each -> each.bytes(view).kept()) < step) {
          break;
        }
      }
    }
    owners.values().removeIf(bytes -> bytes < step);
    return new Usage(Map.copyOf(owners), usedBytes);
  }

  /** The bytes of an owner; 0 if it is small. */
  long bytes(KeyOwner owner) {
    return owners.getOrDefault(owner, 0L);
  }

  /** The next wider owner; null for a resource and for the store. */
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
   * The bytes of the index for each byte of the quota. PostgreSQL compresses large values. A flood
   * may compress worse than the rest, so the ratio of the growth counts too.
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
