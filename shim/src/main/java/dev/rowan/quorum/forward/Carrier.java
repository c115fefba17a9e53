package dev.rowan.quorum.forward;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Calls other members, as {@link dev.rowan.raft.RaftMember#call}. Any thread; never waits. */
@FunctionalInterface
public interface Carrier {
  /**
   * Calls another member.
   *
   * @return the reply. Fails with {@link dev.rowan.raft.RaftException.NotDone} if the call was not
   *     executed and never will be, and with anything else if that isn't known
   */
  CompletableFuture<ByteString> carry(long memberId, ByteString call, Duration atMost);
}
