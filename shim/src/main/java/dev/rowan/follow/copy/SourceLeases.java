package dev.rowan.follow.copy;

import com.google.common.collect.Sets;
import dev.rowan.follow.source.Calls;
import dev.rowan.follow.source.Member;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.request.Command;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Fetches the source's leases, because grants and revocations produce no watch events. All methods
 * block.
 */
public record SourceLeases(LocalCopy copy, Member member) {
  /**
   * If the source has at most this many leases, all of them are fetched, because a client may have
   * reused an ID with a different TTL. If it has more, only unknown leases are fetched.
   */
  private static final int ALL_MAX = 500;

  /** Returns the TTL of every lease in seconds, keyed by lease ID. */
  public Map<Long, Long> fetch() throws InterruptedException {
    return fetch(copy.run(new Command.ListLeases()), ALL_MAX);
  }

  private Map<Long, Long> fetch(Map<Long, Long> here, int allMax) throws InterruptedException {
    Set<Long> ids = member.leaseIds();
    Map<Long, Long> there = new HashMap<>(ids.size() > allMax ? here : Map.of());
    there.keySet().retainAll(ids);
    there.values().removeIf(ttlSeconds -> ttlSeconds == Member.ENDED_TTL_SECONDS);
    there.putAll(member.leases(List.copyOf(Sets.difference(ids, there.keySet()))));
    return there;
  }

  /**
   * Synchronizes the store's leases with the source's. The store's leases are listed first, so that
   * a lease granted concurrently isn't removed.
   *
   * @param all whether to fetch every lease, regardless of how many there are
   */
  public void copyAll(Ownership under, boolean all) throws InterruptedException {
    Map<Long, Long> here = copy.run(new Command.ListLeases());
    Map<Long, Long> there = fetch(here, all ? Integer.MAX_VALUE : ALL_MAX);
    // A lease may have expired or been revoked since it was listed. It keeps its local TTL until
    // the delete events for its keys arrive.
    there.replaceAll((id, ttlSeconds) ->
        ttlSeconds == Member.ENDED_TTL_SECONDS ? here.getOrDefault(id, ttlSeconds) : ttlSeconds);
    if (!there.equals(here)) {
      Set<Long> ended = Set.copyOf(Sets.difference(here.keySet(), there.keySet()));
      Calls.await(copy.copy(under, there, ended, -1));
    }
  }
}
