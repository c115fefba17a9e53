package dev.rowan.features.quorum.members;

import dev.rowan.support.Digests;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collection;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * Computes the ids of a quorum and its members the way etcd does (C-6). Each member computes the
 * ids independently, and the same flags always produce the same ids.
 */
public final class MemberIds {
  private MemberIds() {}

  /**
   * Returns the id of an initial member of a new cluster.
   *
   * @param peerUrls the member's peer URLs, in any order
   * @param token the value of --initial-cluster-token
   */
  public static long initialMemberId(Collection<String> peerUrls, String token) {
    return hash((joined(peerUrls) + token).getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns the id of a member that is added to an existing cluster. The id also depends on the
   * time, so a member that is removed and added again gets a different id.
   *
   * @param taken tests whether an id belongs, or ever belonged, to a member
   */
  public static long addedMemberId(Collection<String> peerUrls, Instant now, LongPredicate taken) {
    String urls = joined(peerUrls);
    for (long second = now.getEpochSecond(); ; second++) {
      long id = hash((urls + second).getBytes(StandardCharsets.UTF_8));
      if (id != 0 && !taken.test(id)) {
        return id;
      }
    }
  }

  /** Returns the id of a new cluster, given its members' ids in any order. */
  public static long cluster(Collection<Long> memberIds) {
    ByteBuffer ids = ByteBuffer.allocate(memberIds.size() * Long.BYTES);
    memberIds.stream().sorted(Long::compareUnsigned).forEach(ids::putLong);
    return hash(ids.array());
  }

  private static String joined(Collection<String> peerUrls) {
    return peerUrls.stream().sorted().collect(Collectors.joining());
  }

  /** Returns the first 8 bytes of the SHA-1 hash. */
  private static long hash(byte[] of) {
    return ByteBuffer.wrap(Digests.sha1().digest(of)).getLong();
  }
}
