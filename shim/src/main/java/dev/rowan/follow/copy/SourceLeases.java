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

/** Fetches the source's leases, whose grants and revocations have no events. Blocks. */
public record SourceLeases(LocalCopy copy, Member member) {
  /**
   * Up to this many leases are all fetched, because a client may have reused an id with another
   * time to live. Of more, only unknown ones are.
   */
  private static final int ALL_MAX = 500;

  /** Returns the times to live of all leases by their ids, in seconds. */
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
   * Makes the store's leases equal to the source's. The store's are listed first, so a lease that
   * is granted meanwhile isn't removed.
   *
   * @param all whether to fetch each one, however many there are
   */
  public void copyAll(Ownership under, boolean all) throws InterruptedException {
    Map<Long, Long> here = copy.run(new Command.ListLeases());
    Map<Long, Long> there = fetch(here, all ? Integer.MAX_VALUE : ALL_MAX);
    // A lease that has ended since the list keeps its time until the deletions of its keys arrive.
    there.replaceAll((id, ttlSeconds) ->
        ttlSeconds == Member.ENDED_TTL_SECONDS ? here.getOrDefault(id, ttlSeconds) : ttlSeconds);
    if (!there.equals(here)) {
      Set<Long> ended = Set.copyOf(Sets.difference(here.keySet(), there.keySet()));
      Calls.await(copy.copy(under, there, ended, -1));
    }
  }
}
