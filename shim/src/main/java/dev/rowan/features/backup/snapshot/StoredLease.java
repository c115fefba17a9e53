package dev.rowan.features.backup.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import dev.rowan.features.backup.snapshot.bolt.DamagedException;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * A lease as etcd stores it: {@code leasepb.Lease}, with the ID in field 1 and the TTL in field 2.
 * Field 3 contains the remaining time at the last checkpoint, and is ignored. After a restore,
 * every lease starts with its full TTL (L-8), which is also etcd's default.
 */
record StoredLease(long leaseId, long ttlSeconds) {
  private static final int ID = 1;
  private static final int TTL = 2;

  static ByteString encode(long leaseId, long ttlSeconds) {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      if (leaseId != 0) {
        out.writeInt64(ID, leaseId);
      }
      if (ttlSeconds != 0) {
        out.writeInt64(TTL, ttlSeconds);
      }
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory", e);
    }
    return bytes.toByteString();
  }

  static StoredLease decode(ByteString bytes) throws DamagedException {
    CodedInputStream in = bytes.newCodedInput();
    long leaseId = 0;
    long ttlSeconds = 0;
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (WireFormat.getTagFieldNumber(tag)) {
          case ID -> leaseId = in.readInt64();
          case TTL -> ttlSeconds = in.readInt64();
          default -> {
            if (!in.skipField(tag)) {
              throw new InvalidProtocolBufferException(
                  "an end-group tag has no matching start-group tag");
            }
          }
        }
      }
    } catch (IOException e) {
      throw new DamagedException("it is damaged: a lease cannot be read");
    }
    return new StoredLease(leaseId, ttlSeconds);
  }
}
