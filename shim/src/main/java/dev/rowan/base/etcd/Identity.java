package dev.rowan.base.etcd;

import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.support.Digests;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.function.LongSupplier;

/**
 * The ids and the term in the header of every response (C-5, C-6). The ids survive restarts. An
 * instance's term grows by one at each start; a quorum member's term is Raft's.
 */
public final class Identity {
  private final long clusterId;
  private final long memberId;
  private final LongSupplier term;

  private Identity(long clusterId, long memberId, LongSupplier term) {
    this.clusterId = clusterId;
    this.memberId = memberId;
    this.term = term;
  }

  /**
   * Identifies an instance of a store.
   *
   * @param clusterId random, chosen when the store was created
   * @param memberId as {@link #memberId} gives it
   * @param term at least 2
   */
  public static Identity of(long clusterId, long memberId, long term) {
    return new Identity(clusterId, memberId, () -> term);
  }

  /**
   * Identifies a member of a quorum.
   *
   * @param term supplies Raft's current term
   */
  public static Identity of(long clusterId, long memberId, LongSupplier term) {
    return new Identity(clusterId, memberId, term);
  }

  /**
   * Derives the id of an instance.
   *
   * @param name unique among the store's instances
   */
  public static long memberId(long clusterId, String name) {
    MessageDigest sha1 = Digests.sha1();
    sha1.update(ByteBuffer.allocate(Long.BYTES).putLong(0, clusterId));
    long id = ByteBuffer.wrap(sha1.digest(name.getBytes(StandardCharsets.UTF_8))).getLong();
    return id == 0 ? 1 : id;
  }

  public long memberId() {
    return memberId;
  }

  public long term() {
    return term.getAsLong();
  }

  /** Creates the header of a response at a revision. */
  public ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(clusterId)
        .setMemberId(memberId)
        .setRevision(revision)
        .setRaftTerm(term.getAsLong())
        .build();
  }
}
