package dev.rowan.it.linearizability;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** The lease ids that clients share. Each id is granted once. Thread-safe. */
final class Leases {
  /**
   * The maximum number of live leases that requests choose from. The same limit applies to revoked
   * leases.
   */
  private static final int KEPT_MAX = 5;

  private final List<Long> all = new ArrayList<>();
  private final List<Long> live = new ArrayList<>();
  private final List<Long> revoked = new ArrayList<>();

  /** Returns an unused id for a grant. */
  synchronized long nextId() {
    long id = all.size() + 1L;
    all.add(id);
    live.add(id);
    if (live.size() > KEPT_MAX) {
      live.removeFirst();
    }
    return id;
  }

  /** Picks a lease to revoke, and marks it as revoked. */
  synchronized long pickToRevoke(SplittableRandom random) {
    long id = pick(random);
    if (live.remove(id)) {
      revoked.add(id);
      if (revoked.size() > KEPT_MAX) {
        revoked.removeFirst();
      }
    }
    return id;
  }

  /**
   * Picks a random lease, which is usually live but sometimes revoked. Returns lease id 1 if there
   * is none to pick.
   */
  synchronized long pick(SplittableRandom random) {
    List<Long> from = revoked.isEmpty() || random.nextInt(8) > 0 ? live : revoked;
    return from.isEmpty() ? 1 : from.get(random.nextInt(from.size()));
  }

  /** Returns all ids that have been handed out. */
  synchronized List<Long> all() {
    return List.copyOf(all);
  }
}
