package dev.rowan.features.backup.snapshot;

import com.google.protobuf.ByteString;

/** Names of buckets and keys in etcd's store. */
final class EtcdBuckets {
  /** The bucket of keys and their revisions. */
  static final String KEY = "key";

  /** The bucket of store-wide settings. The constants below are its keys. */
  static final String META = "meta";

  static final ByteString CONF_STATE = ByteString.copyFromUtf8("confState");
  static final ByteString CONSISTENT_INDEX = ByteString.copyFromUtf8("consistent_index");
  static final ByteString FINISHED_COMPACT = ByteString.copyFromUtf8("finishedCompactRev");
  static final ByteString ROWAN_SCOPE = ByteString.copyFromUtf8("rowanScope");
  static final ByteString SCHEDULED_COMPACT = ByteString.copyFromUtf8("scheduledCompactRev");
  static final ByteString STORAGE_VERSION = ByteString.copyFromUtf8("storageVersion");
  static final ByteString TERM = ByteString.copyFromUtf8("term");

  /**
   * This and the next two buckets store the members and the cluster version. A restore recreates
   * them.
   */
  static final String MEMBERS = "members";

  static final String MEMBERS_REMOVED = "members_removed";
  static final String CLUSTER = "cluster";
  static final ByteString CLUSTER_VERSION = ByteString.copyFromUtf8("clusterVersion");

  private EtcdBuckets() {}
}
