package dev.rowan.store.quota;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the owners whose growth has filled the store. An offender is an owner that has grown, since
 * the baseline, by more than the space that remains. Not thread-safe.
 *
 * <pre>
 * percent of the quota      baseline   now   growth
 * secrets                      50       50      0     large, but not the cause
 * pods                          8       10      2
 * reports                      12       24     12     exceeds the remaining 95 - 84 = 11
 *   reports/team-a             11       23     12     accounts for that growth: the offender
 * </pre>
 *
 * <p>The first flood can therefore use half of the available space, and the next flood half of the
 * remainder.
 */
final class Offenders {
  /**
   * If growth is spread over more than this many namespaces or keys, it is attributed to the
   * enclosing prefix instead.
   */
  private static final int CULPRITS_MAX = 4;

  private final Map<KeyOwner, Long> growth = new HashMap<>();
  private final Map<KeyOwner, List<KeyOwner>> children = new HashMap<>();
  private final Map<KeyOwner, Long> found = new HashMap<>();
  private final long roomBytes;

  private Offenders(long roomBytes) {
    this.roomBytes = roomBytes;
  }

  /**
   * Returns the key owners whose growth has filled the store. Each is mapped to the number of bytes
   * by which its resource's growth exceeds the remaining space.
   *
   * @param roomBytes the remaining space, in bytes as the index counts them
   * @param crowded whether the store has reached {@link QuotaLevel#CROWDED}, where several
   *     resources can also be offenders because of their combined growth
   */
  static Map<KeyOwner, Long> find(Usage now, Usage baseline, long roomBytes, boolean crowded) {
    var offenders = new Offenders(roomBytes);
    List<KeyOwner> resources = new ArrayList<>();
    for (KeyOwner owner : now.owners().keySet()) {
      offenders.growth.put(owner, now.bytes(owner) - baseline.bytes(owner));
      KeyOwner parent = now.parent(owner);
      (parent == null ? resources : offenders.childrenOf(parent)).add(owner);
    }
    offenders.growth.put(KeyOwner.STORE, remainder(now) - remainder(baseline));
    for (KeyOwner resource : resources) {
      long excess = offenders.growthOf(resource) - roomBytes;
      if (excess > 0) {
        offenders.charge(resource, excess);
      }
    }
    if (crowded) {
      offenders.chargeTogether(resources, now);
    }
    return offenders.found;
  }

  /**
   * Marks resources as offenders when their combined growth exceeds the remaining space, although
   * no single resource's growth does. A resource is marked if it meets both of these conditions:
   *
   * <ul>
   *   <li>Its growth is at least half of the median growth, weighted by bytes.
   *   <li>Its share of the growth is at least half of its share of the store.
   * </ul>
   */
  private void chargeTogether(List<KeyOwner> resources, Usage now) {
    List<KeyOwner> growing =
        resources.stream()
            .filter(resource -> growthOf(resource) > 0 && growthOf(resource) <= roomBytes)
            .sorted(Comparator.comparingLong(this::growthOf))
            .toList();
    long total = growing.stream().mapToLong(this::growthOf).sum();
    long typical = 0;
    long sum = 0;
    for (int i = 0; 2 * sum < total; i++) {
      typical = growthOf(growing.get(i));
      sum += typical;
    }
    for (KeyOwner resource : growing) {
      double share = (double) now.bytes(resource) / now.bytes(KeyOwner.STORE);
      long least = Math.max(typical, Math.round(share * (double) total));
      if (total > roomBytes && 2 * growthOf(resource) >= least) {
        charge(resource, growthOf(resource));
      }
    }
  }

  /** Returns the number of bytes that don't belong to any of the large resources. */
  private static long remainder(Usage usage) {
    long bytes = usage.bytes(KeyOwner.STORE);
    for (KeyOwner owner : usage.owners().keySet()) {
      bytes -=
          usage.parent(owner) == null && !owner.equals(KeyOwner.STORE) ? usage.bytes(owner) : 0;
    }
    return bytes;
  }

  /**
   * Attributes a key prefix's growth to its fastest-growing children, until the rest of the growth
   * fits in the remaining space. If the growth is spread over many children, it is attributed to
   * the prefix itself.
   */
  private void charge(KeyOwner owner, long excess) {
    List<KeyOwner> others = new ArrayList<>(childrenOf(owner));
    long rest = growthOf(owner);
    int charged = 0;
    do {
      long restExcess = charged == 0 ? excess : rest - roomBytes;
      long largest = others.stream().mapToLong(this::growthOf).max().orElse(0);
      List<KeyOwner> culprits =
          others.stream().filter(child -> 2 * growthOf(child) >= largest).toList();
      charged += culprits.size();
      if (charged > CULPRITS_MAX || 2 * CULPRITS_MAX * largest < rest) {
        found.put(owner, restExcess);
        return;
      }
      culprits.forEach(culprit -> charge(culprit, restExcess));
      others.removeAll(culprits);
      rest -= culprits.stream().mapToLong(this::growthOf).sum();
    } while (rest > roomBytes);
  }

  private long growthOf(KeyOwner owner) {
    return growth.getOrDefault(owner, 0L);
  }

  private List<KeyOwner> childrenOf(KeyOwner owner) {
    return children.computeIfAbsent(owner, _ -> new ArrayList<>());
  }
}
