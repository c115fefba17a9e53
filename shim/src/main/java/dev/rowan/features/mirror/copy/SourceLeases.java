package dev.rowan.features.mirror.copy;

import com.google.common.collect.Sets;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.SourceClient;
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
public record SourceLeases(LocalCopy copy, SourceClient member) {
  /**
   * If the source has at most this many leases, all of them are fetched, because a client may have
   * reused an ID with a different TTL. If it has more, only unknown leases are fetched.
   */
  private static final int ALL_MAX = 500;

  /** Returns the TTL of every lease in seconds, keyed by lease ID. */
  public Map<Long, Long> fetch() throws InterruptedException {
    return fetch(copy.run(new Command.ListLeases()), ALL_MAX);
  }

  private Map<Long, Long> fetch(Map<Long, Long> local, int allMax) throws InterruptedException {
    Set<Long> ids = member.leaseIds();
    Map<Long, Long> remote = new HashMap<>(ids.size() > allMax ? local : Map.of());
    remote.keySet().retainAll(ids);
    remote.values().removeIf(ttlSeconds -> ttlSeconds == SourceClient.ENDED_TTL_SECONDS);
    remote.putAll(member.leases(List.copyOf(Sets.difference(ids, remote.keySet()))));
    return remote;
  }

  /**
   * Synchronizes the store's leases with the source's. The store's leases are listed first, so that
   * a lease granted concurrently isn't removed.
   *
   * @param all whether to fetch every lease, regardless of how many there are
   */
  public void copyAll(Ownership under, boolean all) throws InterruptedException {
    Map<Long, Long> local = copy.run(new Command.ListLeases());
    Map<Long, Long> remote = fetch(local, all ? Integer.MAX_VALUE : ALL_MAX);
    // A lease may have expired or been revoked since it was listed. It keeps its local TTL until
    // the delete events for its keys arrive.
    remote.replaceAll((id, ttlSeconds) ->
        ttlSeconds == SourceClient.ENDED_TTL_SECONDS
            ? local.getOrDefault(id, ttlSeconds)
            : ttlSeconds);
    if (!remote.equals(local)) {
      Set<Long> ended = Set.copyOf(Sets.difference(local.keySet(), remote.keySet()));
      BlockingCalls.await(copy.copy(under, remote, ended, -1));
    }
  }
}
