package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.store.index.KeyIndexView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the key owners that are filling the key index's share of the heap. A flood of small objects
 * can exhaust the heap long before it reaches the quota. Immutable.
 *
 * <p>A large owner is refused once the whole index has reached the level for that kind of owner.
 * Narrower owners have lower levels, so that a flood in one namespace stops before it affects its
 * whole resource. A flood without a large owner is stopped when the budget is exhausted. The levels
 * are fractions of the budget.
 */
record IndexMemory(long budgetBytes) {
  /** An owner with a smaller fraction of the budget is refused only if the budget is exhausted. */
  private static final double LARGE_OWNER = 0.4;

  /** The fraction by which small resources may exceed the budget. */
  private static final double RESERVE = 1.0 / 16;

  /**
   * Once the budget is exhausted, a resource is refused if it is as large as this fraction of the
   * remaining reserve. The smallest resources are therefore refused last.
   */
  private static final double SMALL_RESOURCE = 0.25;

  private static final double KEY_LEVEL = 0.7;
  private static final double NAMESPACE_LEVEL = 0.8;
  private static final double RESOURCE_LEVEL = 0.9;

  /** etcd leases with a smaller fraction of the budget are never refused. */
  private static final double MANY_LEASES = 0.1;

  /** The heap that an etcd lease uses, excluding its keys. */
  private static final long LEASE_BYTES = 250;

  /** Returns whether the index is large enough for any owner to be refused. */
  boolean isScarce(KeyIndexView view) {
    return view.bytes().heap() >= KEY_LEVEL * budgetBytes;
  }

  /** Returns the reason to refuse a put, or null if there is none. */
  QuotaRefusals.@Nullable OverMemory overuse(PutRequest put, KeyIndexView view) {
    QuotaRefusals.OverMemory over = overuse(put.getKey(), view);
    if (over == null || !Exemption.isLease(put)) {
      return over;
    }
    // A starting kube-apiserver must create its leases, even if their resource is empty or the
    // reserve is exhausted.
    boolean small = over.bytes() < SMALL_RESOURCE * RESERVE * budgetBytes;
    return small || over.owner().equals(KeyOwner.STORE) ? null : over;
  }

  /** Returns the reason to refuse a write to a key, or null if there is none. */
  QuotaRefusals.@Nullable OverMemory overuse(ByteString key, KeyIndexView view) {
    if (!isScarce(view)) {
      return null;
    }
    List<KeyOwner> owners = KeyOwner.of(key, view);
    for (KeyOwner owner : owners.reversed()) {
      double prefixLevel = owner.equals(owners.getFirst()) ? RESOURCE_LEVEL : NAMESPACE_LEVEL;
      double level = owner.singleKey() ? KEY_LEVEL : prefixLevel;
      if (view.bytes().heap() >= level * budgetBytes && !owner.equals(KeyOwner.STORE)) {
        long bytes = owner.bytes(view).heap();
        if (bytes >= LARGE_OWNER * budgetBytes) {
          return new QuotaRefusals.OverMemory(owner, bytes, budgetBytes);
        }
      }
    }
    return view.bytes().heap() >= budgetBytes ? whenExhausted(owners.getFirst(), view) : null;
  }

  private QuotaRefusals.@Nullable OverMemory whenExhausted(KeyOwner resource, KeyIndexView view) {
    KeyOwner owner = resource.orStoreIfEmpty(view);
    long bytes = owner.bytes(view).heap();
    double reserveBytes = (1 + RESERVE) * budgetBytes - view.bytes().heap();
    return bytes >= SMALL_RESOURCE * reserveBytes
        ? new QuotaRefusals.OverMemory(owner, bytes, budgetBytes)
        : null;
  }

  /** Returns whether this number of etcd leases would leave too little memory for the keys. */
  boolean isFilledByLeases(int leases, KeyIndexView view) {
    long bytes = leases * LEASE_BYTES;
    return bytes >= MANY_LEASES * budgetBytes
        && bytes + view.bytes().heap() >= KEY_LEVEL * budgetBytes;
  }
}
