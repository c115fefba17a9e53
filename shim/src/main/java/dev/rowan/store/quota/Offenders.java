package dev.rowan.store.quota;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the owners whose growth has filled the store: those that have grown, since the baseline, by
 * more than the room that is left. Used by one thread.
 *
 * <pre>
 * percent of the quota      baseline   now   growth
 * secrets                      50       50      0     large, but not the cause
 * pods                          8       10      2
 * reports                      12       24     12     more than the room of 95 - 84 = 11
 *   reports/team-a             11       23     12     explains that growth, and is the offender
 * </pre>
 *
 * <p>The first flood therefore takes half of the room, and the next one half of the rest.
 */
final class Offenders {
  /** Growth that is spread over more namespaces or keys is charged to the owner above them. */
  private static final int CULPRITS_MAX = 4;

  private final Map<KeyOwner, Long> growth = new HashMap<>();
  private final Map<KeyOwner, List<KeyOwner>> children = new HashMap<>();
  private final Map<KeyOwner, Long> found = new HashMap<>();
  private final long roomBytes;

  private Offenders(long roomBytes) {
    this.roomBytes = roomBytes;
  }

  /**
   * Returns the offenders, each with the bytes by which its resource has grown beyond the room.
   *
   * @param roomBytes in the bytes of the index
   * @param crowded whether resources are also charged for what they have grown together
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
   * If the other resources together have grown by more than the room, charges those with at least
   * half of the typical growth: that of the resource that holds the middle one of the new bytes. A
   * large resource is spared if its share of the growth is less than half its share of the store.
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

  /** The bytes outside of the large resources. */
  private static long remainder(Usage usage) {
    long bytes = usage.bytes(KeyOwner.STORE);
    for (KeyOwner owner : usage.owners().keySet()) {
      bytes -=
          usage.parent(owner) == null && !owner.equals(KeyOwner.STORE) ? usage.bytes(owner) : 0;
    }
    return bytes;
  }

  /**
   * Charges an owner's growth to the few owners below it that explain it, or else to itself. If the
   * rest of its growth still exceeds the room, that is charged in the same way.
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
