package dev.rowan.it.linearizability;

import dev.rowan.it.Client;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import java.time.Duration;
import java.util.List;

/**
 * Checks that all instances have the same hash at the end of a run. The hash also covers old
 * revisions.
 */
final class FinalHashCheck {
  /**
   * The time allowed for the hashes to converge, because an instance may apply a compaction late.
   */
  private static final Duration CONVERGENCE_MAX = Duration.ofSeconds(20);

  private record Hash(int hash, long compactRevision) {}

  private FinalHashCheck() {}

  /**
   * Compares the hashes of all instances, and returns any violations. No client may write during
   * the check.
   *
   * @param revision a revision that all instances have reached
   */
  static List<String> check(Subject subject, long revision) {
    long deadline = System.nanoTime() + CONVERGENCE_MAX.toNanos();
    List<Hash> hashes = fetchHashes(subject, revision);
    while (hashes.stream().distinct().count() > 1) {
      if (System.nanoTime() - deadline > 0) {
        return List.of("the hashes to revision " + revision + " differ: " + hashes);
      }
      hashes = fetchHashes(subject, revision);
    }
    return List.of();
  }

  private static List<Hash> fetchHashes(Subject subject, long revision) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    return subject.instances().stream()
        .map(instance -> {
          try (Client client = instance.client()) {
            HashKVResponse response = client.maintenance().hashKV(request);
            return new Hash(response.getHash(), response.getCompactRevision());
          }
        })
        .toList();
  }
}
