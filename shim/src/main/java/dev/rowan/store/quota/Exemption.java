package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.store.index.KeyEntry;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Why a put may use the reserve, or pass although its owner is refused. Kubernetes deletes most
 * objects with a few updates, and keeps nodes and controllers alive by updating leases. A loop
 * sends the same kind of updates, so each exemption ends after a number of the key's revisions.
 */
enum Exemption {
  NONE,

  /** The update makes an object smaller, as the removal of a finalizer does. */
  SHRINKS,

  /**
   * The update is a step in the deletion of an object without finalizers, which Kubernetes then
   * removes by itself. Every pod is deleted this way.
   */
  DELETES,

  /**
   * Any other update that sets an object's deletion timestamp, or changes an object that has one.
   */
  TERMINATES,

  /** The update of an encrypted object may be cleanup, as far as its size shows. */
  ENCRYPTED,

  /** The put writes a small Kubernetes lease. */
  LEASE;

  /** A key with more revisions is taken for that of a loop. A pod gets about ten in its life. */
  static final int REVISIONS_MAX = 16;

  /** Leases have a few hundred bytes. */
  private static final int LEASE_BYTES_MAX = 4096;

  /** A leader election writes 300 revisions in the ten minutes that kube-apiserver keeps. */
  private static final int LEASE_REVISIONS_MAX = 1_000;

  /** A terminating object gets new conditions and finalizers, each with its managed fields. */
  private static final int TERMINATING_GROWTH_BYTES_MAX = 4096;

  /** A deletion timestamp adds 90 bytes. In an encrypted object, only that growth shows. */
  private static final int TIMESTAMP_BYTES_MAX = 256;

  /** The resources of leases, below any {@code --etcd-prefix}. */
  private static final Pattern LEASES = Pattern.compile("/(|master|peerserver)leases/");

  /**
   * Classifies a put.
   *
   * @param before the key's entry; null if the put creates the key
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

  /** The resource of a put for which {@link #isLease} is true. */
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
    if (object.hasFinalizers()) {
      return fewRevisions || !isTerminating(batch.value(before)) ? TERMINATES : NONE;
    }
    if (!isTerminating(batch.value(before))) {
      return growth <= TIMESTAMP_BYTES_MAX ? DELETES : TERMINATES;
    }
    if (!fewRevisions) {
      return NONE;
    }
    return growth == 0 ? DELETES : TERMINATES;
  }

  private static boolean isTerminating(ByteString value) {
    KubernetesObject object = KubernetesObject.of(value);
    return object != null && object.isTerminating();
  }
}
