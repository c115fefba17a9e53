package dev.rowan.raft;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * All addresses of the members, as the application knows them. Raft's own set has one place for
 * each member, and doesn't say whether it needs TLS. Any thread.
 */
public final class PeerDirectory {
  private final List<List<PeerAddress>> expected;
  private volatile Listing listing = new Listing(Map.of(), false, false);

  private volatile Set<Long> removed = Set.of();

  private record Listing(Map<Long, List<PeerAddress>> byId, boolean anySecure, boolean allSecure) {}

  /**
   * @param expected the addresses of each member whose id may be unknown. They count for a member
   *     that isn't {@linkplain #list listed}
   */
  public PeerDirectory(Collection<List<PeerAddress>> expected) {
    this.expected = expected.stream().map(PeerDirectory::secureFirst).toList();
  }

  /** Replaces the addresses of all members, this one included. */
  public void list(Map<Long, List<PeerAddress>> members) {
    Map<Long, List<PeerAddress>> byId = new HashMap<>();
    members.forEach((id, addresses) -> byId.put(id, secureFirst(addresses)));
    List<PeerAddress> all = members.values().stream().flatMap(List::stream).toList();
    boolean any = all.stream().anyMatch(PeerAddress::secure);
    listing = new Listing(byId, any, any && all.stream().allMatch(PeerAddress::secure));
  }

  /** Replaces the ids of the members that the application has removed. */
  public void setRemoved(Set<Long> ids) {
    removed = Set.copyOf(ids);
  }

  public boolean isRemoved(long id) {
    return removed.contains(id);
  }

  private static List<PeerAddress> secureFirst(List<PeerAddress> addresses) {
    return addresses.stream().sorted(Comparator.comparing(address -> !address.secure())).toList();
  }

  /**
   * The addresses of a member, the preferred one first. Never empty.
   *
   * @param place from Raft's set. An unlisted place needs TLS as soon as any member does
   * @param listensSecurely whether this member accepts TLS
   */
  public List<PeerAddress> addresses(long peerId, String place, boolean listensSecurely) {
    Listing now = listing;
    List<PeerAddress> listed = now.byId.getOrDefault(peerId, List.of());
    if (!listed.isEmpty()) {
      return listed;
    }
    for (List<PeerAddress> addresses : expected) {
      if (addresses.stream().anyMatch(address -> address.place().equals(place))) {
        return addresses;
      }
    }
    return List.of(new PeerAddress(place, listensSecurely || now.anySecure));
  }

  /** Whether members are listed, and all their addresses need TLS. */
  public boolean allSecure() {
    return listing.allSecure;
  }
}
