package dev.rowan.store.quota;

import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.store.index.KeyEntry;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a put is exempt from the normal quota rules. An exempt put may use the quota's
 * reserve (the space above {@link QuotaLevel#WRITES_END}), even if other writes to the same key
 * prefix are refused. Kubernetes needs such puts to delete most objects, and to renew the leases of
 * nodes and controllers. A key with too many revisions loses its exemption, because a runaway
 * client can send the same kinds of update.
 */
enum Exemption {
  NONE,

  /** The update makes an object smaller, for example by removing a finalizer. */
  SHRINKS,

  /**
   * The update starts or continues the deletion of an object without finalizers. Kubernetes then
   * removes the object automatically. Every pod is deleted this way.
   */
  DELETES,

  /**
   * The update starts or continues an object's deletion, and isn't covered by the exemptions above.
   */
  TERMINATES,

  /**
   * The update is to an encrypted object, and its size suggests that it may be part of the object's
   * deletion.
   */
  ENCRYPTED,

  /** The put writes a small Kubernetes Lease object. */
  LEASE;

  /**
   * A key with more revisions than this is assumed to be written by a runaway loop. A pod gets
   * about ten revisions during its lifetime.
   */
  static final int REVISIONS_MAX = 16;

  /** The maximum size of an exempt Lease object. A typical Lease is a few hundred bytes. */
  private static final int LEASE_BYTES_MAX = 4096;

  /**
   * The maximum number of revisions of an exempt Lease object. Leader election writes 300 revisions
   * within kube-apiserver's ten-minute retention period.
   */
  private static final int LEASE_REVISIONS_MAX = 1_000;

  /**
   * The maximum growth of a terminating object in one update. Such an object gains conditions and
   * finalizers, each with its own managed fields.
   */
  private static final int TERMINATING_GROWTH_BYTES_MAX = 4096;

  /**
   * The maximum growth for an update that only sets a deletion timestamp, which typically adds 90
   * bytes. For an encrypted object, such an update can only be recognized by its size.
   */
  private static final int TIMESTAMP_BYTES_MAX = 256;

  /** Matches the keys of lease resources under any {@code --etcd-prefix}. */
  private static final Pattern LEASES = Pattern.compile("/(|master|peerserver)leases/");

  /**
   * Returns the exemption that applies to a put.
   *
   * @param before the key's current entry, or null if the put creates the key
   */
  static Exemption of(PutRequest put, @Nullable KeyEntry before, FairQuota.Batch batch)
      throws LogException {
    if (isLease(put) && (before == null || before.changesKept() <= LEASE_REVISIONS_MAX)) {
      return LEASE;
    }
    return before != null && !put.getIgnoreValue() ? ofUpdate(put, before, batch) : NONE;
  }

  static boolean isLease(PutRequest put) {
    return put.getSerializedSize() <= LEASE_BYTES_MAX
        && LEASES.matcher(put.getKey().toStringUtf8()).find();
  }

  /**
   * Returns the key prefix of the Lease resource that a put writes to. {@link #isLease} must be
   * true for the put.
   */
  static KeyOwner leasesOf(PutRequest put) {
    Matcher resource = LEASES.matcher(put.getKey().toString(StandardCharsets.ISO_8859_1));
    return new KeyOwner(put.getKey().substring(0, resource.find() ? resource.end() : 0), false);
  }

  private static Exemption ofUpdate(PutRequest put, KeyEntry before, FairQuota.Batch batch)
      throws LogException {
    long growth = FairQuota.bytes(put, before) - before.liveBytes();
    if (growth < 0) {
      return SHRINKS;
    }
    KubernetesObject object =
        growth > TERMINATING_GROWTH_BYTES_MAX ? null : KubernetesObject.of(put.getValue());
    if (object == null) {
      return NONE;
    }
    boolean fewRevisions = before.changesKept() <= REVISIONS_MAX;
    if (object.encryption() != null) {
      return growth <= TIMESTAMP_BYTES_MAX && fewRevisions ? ENCRYPTED : NONE;
    }
    if (!object.isTerminating()) {
      return NONE;
    }
    KubernetesObject former = KubernetesObject.of(batch.value(before));
    boolean wasTerminating = former != null && former.isTerminating();
    if (object.hasFinalizers()) {
      return fewRevisions || !wasTerminating ? TERMINATES : NONE;
    }
    // A compressed value's size varies with any change, so the objects themselves are compared.
    long objectGrowth = former == null ? growth : object.bytes() - former.bytes();
    if (!wasTerminating) {
      return objectGrowth <= TIMESTAMP_BYTES_MAX ? DELETES : TERMINATES;
    }
    if (!fewRevisions) {
      return NONE;
    }
    return objectGrowth <= 0 ? DELETES : TERMINATES;
  }
}
