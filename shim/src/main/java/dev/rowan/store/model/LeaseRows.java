package dev.rowan.store.model;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.failover.FailoverLog;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Encodes and decodes leases. A lease is stored as a meta row that contains its id and its granted
 * TTL.
 */
public final class LeaseRows {
  /** The meta bucket that contains the leases. */
  public static final String BUCKET = "lease";

  /**
   * The maximum number of leases in one notice row (see {@link #renewals}). The row's id contains
   * the lease ids, and PostgreSQL can only index values of up to 2,700 bytes.
   */
  private static final int RENEWALS_MAX = 256;

  private LeaseRows() {}

  /**
   * Encodes a batch's lease renewals as notices, which are short-lived meta rows that inform the
   * other instances. Each row id contains the batch's position and the renewed lease ids. The lease
   * rows aren't updated in place, because updates slow down as dead tuples accumulate. PostgreSQL
   * can't vacuum those tuples while any older transaction is open.
   */
  public static List<MetaRow> renewals(long position, Collection<Long> leaseIds) {
    List<MetaRow> rows = new ArrayList<>();
    for (List<Long> some : Iterables.partition(leaseIds, RENEWALS_MAX)) {
      ByteBuffer id = ByteBuffer.allocate(Long.BYTES * (1 + some.size())).putLong(position);
      some.forEach(id::putLong);
      rows.add(new MetaRow(FailoverLog.NOTICE_BUCKET, ByteString.copyFrom(id.flip()), null));
    }
    return rows;
  }

  /** Decodes the ids of the renewed leases from a notice's id. */
  public static long[] renewed(ByteString id) {
    LongBuffer numbers = id.substring(Long.BYTES).asReadOnlyByteBuffer().asLongBuffer();
    long[] leaseIds = new long[numbers.remaining()];
    numbers.get(leaseIds);
    return leaseIds;
  }

  /** Returns the row id for a lease, which is the lease id as eight big-endian bytes. */
  public static ByteString id(long leaseId) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, leaseId));
  }

  public static long leaseId(ByteString id) {
    return id.asReadOnlyByteBuffer().getLong();
  }

  /**
   * Returns the content of a lease row, which is the serialized etcd request that granted the
   * lease.
   */
  public static ByteString blob(long leaseId, long ttlSeconds) {
    return LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(ttlSeconds).build().toByteString();
  }

  /**
   * Reads the TTL from the content of a lease row.
   *
   * @throws IllegalStateException if the content isn't a valid lease, which means that the store is
   *     corrupt
   */
  public static long ttlSeconds(ByteString blob) {
    try {
      return LeaseGrantRequest.parseFrom(blob).getTTL();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a lease row in the meta table is damaged", e);
    }
  }

  /** Adds the TTL of a lease's row to a map by lease id, and ignores any other row. */
  public static void collectTtl(MetaRow row, Map<Long, Long> ttlSeconds) {
    if (row.bucket().equals(BUCKET) && row.blob() != null) {
      ttlSeconds.put(leaseId(row.id()), ttlSeconds(row.blob()));
    }
  }
}
