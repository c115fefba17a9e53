package dev.rowan.raft;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * All the addresses of each member, as known to the application. Raft's own configuration stores
 * only one endpoint per member, and doesn't record whether it requires TLS. Thread safe.
 */
public final class PeerDirectory {
  private final List<List<PeerAddress>> expected;
  private volatile Listing listing = new Listing(Map.of(), false, false);

  private volatile Set<Long> removed = Set.of();

  private record Listing(Map<Long, List<PeerAddress>> byId, boolean anySecure, boolean allSecure) {}

  /**
   * Creates an instance that knows only the expected addresses, until {@link #setMembers} is
   * called.
   *
   * @param expected the addresses of the expected members, whose ids may not be known yet. These
   *     addresses are the fallback for members that aren't {@linkplain #setMembers listed}
   */
  public PeerDirectory(Collection<List<PeerAddress>> expected) {
    this.expected = expected.stream().map(PeerDirectory::secureFirst).toList();
  }

  /** Replaces the addresses of all members, including this member. */
  public void setMembers(Map<Long, List<PeerAddress>> members) {
    Map<Long, List<PeerAddress>> byId = new HashMap<>();
    members.forEach((id, addresses) -> byId.put(id, secureFirst(addresses)));
    List<PeerAddress> all = members.values().stream().flatMap(List::stream).toList();
    boolean any = all.stream().anyMatch(PeerAddress::secure);
    listing = new Listing(byId, any, any && all.stream().allMatch(PeerAddress::secure));
  }

  /**
   * Sets the ids of all members that the application has removed from the cluster, replacing the
   * previous set.
   */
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
   * Returns the addresses of a member, with the preferred one first. The list is never empty.
   *
   * @param endpoint the member's endpoint in Raft's configuration. If the endpoint isn't listed, it
   *     is assumed to require TLS whenever any member uses TLS
   * @param listensSecurely whether this member accepts TLS
   */
  public List<PeerAddress> addresses(long peerId, String endpoint, boolean listensSecurely) {
    Listing now = listing;
    List<PeerAddress> listed = now.byId.getOrDefault(peerId, List.of());
    if (!listed.isEmpty()) {
      return listed;
    }
    for (List<PeerAddress> addresses : expected) {
      if (addresses.stream().anyMatch(address -> address.endpoint().equals(endpoint))) {
        return addresses;
      }
    }
    return List.of(new PeerAddress(endpoint, listensSecurely || now.anySecure));
  }

  /**
   * Returns whether the addresses of all known members require TLS. Returns false if no members
   * have been set.
   */
  public boolean allSecure() {
    return listing.allSecure;
  }
}
