package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.proto.rowanpb.QuotaBaseline;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.store.index.KeyIndexView;
import java.util.HashMap;
import java.util.Map;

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
      for (KeyOwner owner : KeyOwner.of(key)) {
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

  /**
   * The bytes of the index for each byte of the quota, at least 1. PostgreSQL compresses large
   * values. A flood may compress worse than the rest, so the ratio of the growth counts too.
   */
  double compressionSince(Usage earlier) {
    double whole = (double) bytes(KeyOwner.STORE) / usedBytes;
    double grown = bytes(KeyOwner.STORE) - earlier.bytes(KeyOwner.STORE);
    return Math.max(1, Math.min(whole, grown / Math.max(1, usedBytes - earlier.usedBytes)));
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
