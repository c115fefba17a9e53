package dev.rowan.features.backup.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.features.backup.snapshot.bolt.DamagedException;
import dev.rowan.proto.authpb.Role;
import dev.rowan.proto.authpb.User;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.store.model.AlarmRows;
import dev.rowan.store.model.LeaseRows;
import org.jspecify.annotations.Nullable;

/**
 * A bucket of meta rows that is included in snapshots. Bucket names and row IDs are the same as in
 * etcd. The methods convert a row's content where Rowan's format differs from etcd's.
 */
public enum SnapshotBucket {
  LEASE(LeaseRows.BUCKET) {
    @Override
    ByteString exported(ByteString id, ByteString blob) {
      return StoredLease.encode(LeaseRows.leaseId(id), LeaseRows.ttlSeconds(blob));
    }

    @Override
    ByteString imported(ByteString id, ByteString value) throws DamagedException {
      StoredLease lease = StoredLease.decode(value);
      if (id.size() != Long.BYTES || LeaseRows.leaseId(id) != lease.leaseId()) {
        throw new DamagedException("it is damaged: a lease's id does not match its key");
      }
      return LeaseRows.blob(lease.leaseId(), lease.ttlSeconds());
    }
  },
  ALARM(AlarmRows.BUCKET) {
    @Override
    ByteString exported(ByteString id, ByteString blob) {
      return ByteString.EMPTY;
    }

    @Override
    ByteString imported(ByteString id, ByteString value) throws DamagedException {
      check("an alarm", () -> AlarmMember.parseFrom(id));
      return AlarmRows.blob();
    }
  },
  AUTH("auth") {
    @Override
    ByteString imported(ByteString id, ByteString value) throws DamagedException {
      if (value.size() != 1 && value.size() != Long.BYTES) {
        throw new DamagedException("it is damaged: the state of users and roles is invalid");
      }
      return value;
    }
  },
  USER("authUsers") {
    @Override
    ByteString imported(ByteString id, ByteString value) throws DamagedException {
      check("a user", () -> User.parseFrom(value));
      return value;
    }
  },
  ROLE("authRoles") {
    @Override
    ByteString imported(ByteString id, ByteString value) throws DamagedException {
      check("a role", () -> Role.parseFrom(value));
      return value;
    }
  };

  /** Parses a protobuf message. */
  private interface MessageParser {
    Object read() throws InvalidProtocolBufferException;
  }

  private static void check(String what, MessageParser reading) throws DamagedException {
    try {
      var _ = reading.read();
    } catch (InvalidProtocolBufferException e) {
      throw new DamagedException("it is damaged: " + what + " cannot be read");
    }
  }

  final String bucket;

  SnapshotBucket(String bucket) {
    this.bucket = bucket;
  }

  /** Returns the bucket with the given name, or null if snapshots don't include that bucket. */
  public static @Nullable SnapshotBucket of(String bucket) {
    for (SnapshotBucket kept : values()) {
      if (kept.bucket.equals(bucket)) {
        return kept;
      }
    }
    return null;
  }

  /** Converts a meta row's content to etcd's format. */
  ByteString exported(ByteString id, ByteString blob) {
    return blob;
  }

  /** Converts a value in etcd's format to the content of a meta row. */
  ByteString imported(ByteString id, ByteString value) throws DamagedException {
    return value;
  }

  MetaRow row(ByteString id, ByteString value) throws DamagedException {
    return new MetaRow(bucket, id, imported(id, value));
  }
}
