package dev.rowan.base.etcd;

import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.support.Digests;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.function.LongSupplier;

/**
 * The cluster ID, member ID and term in the header of every response (C-5, C-6). The IDs survive
 * restarts, and the term never falls.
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
   * Returns an identity with a fixed term.
   *
   * @param clusterId a random ID that was chosen when the store was created
   * @param memberId the ID returned by {@link #memberId}
   * @param term the term, which is at least 2
   */
  public static Identity of(long clusterId, long memberId, long term) {
    return new Identity(clusterId, memberId, () -> term);
  }

  /**
   * Returns the identity of a running server.
   *
   * @param term supplies the current term
   */
  public static Identity of(long clusterId, long memberId, LongSupplier term) {
    return new Identity(clusterId, memberId, term);
  }

  /**
   * Derives the member ID of an instance.
   *
   * @param name the instance's name, which is unique among the store's instances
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

  /** Creates a response header with the given revision. */
  public ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(clusterId)
        .setMemberId(memberId)
        .setRevision(revision)
        .setRaftTerm(term.getAsLong())
        .build();
  }
}
