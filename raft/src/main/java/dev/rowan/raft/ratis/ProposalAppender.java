package dev.rowan.raft.ratis;

import com.google.protobuf.ByteString;
import dev.rowan.raft.files.EntryHeader;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends entries to Ratis' log while this member is the leader. Thread-safe. Calls may block on
 * Ratis' lock during a change of leader.
 */
public final class ProposalAppender {
  private static final Logger LOG = LoggerFactory.getLogger(ProposalAppender.class);

  private final RatisState leadership;
  private final ClientId client = ClientId.randomId();

  /**
   * The last term in which an append had an unknown outcome. No further entries are appended in
   * that term.
   */
  private long closedTerm;

  private long calls;

  /** The outcome of an append. */
  public enum Appended {
    YES,
    /**
     * This member isn't the leader in the entry's term, or isn't ready yet. The entry was not
     * appended.
     */
    NOT_LEADING,
    /** The entry may or may not have been appended. */
    UNKNOWN
  }

  public ProposalAppender(RatisState leadership) {
    this.leadership = leadership;
  }

  /** Returns whether this member is the leader in the given term and is able to append. */
  public synchronized boolean leads(long term) {
    return term != closedTerm
        && leadership.isReadyLeader()
        && leadership.term() == term
        && leadership.member();
  }

  /** Appends an entry. Its bytes are copied before this method returns. */
  public synchronized Appended append(EntryHeader header, ByteString entry) {
    if (!leads(header.term())) {
      return Appended.NOT_LEADING;
    }
    Appended appended = appended(submit(header.prependTo(entry)));
    if (appended == Appended.UNKNOWN) {
      closedTerm = header.term();
    }
    return appended;
  }

  /**
   * Submits an entry directly to Ratis' division, because a call through the server would switch
   * threads.
   */
  private CompletableFuture<RaftClientReply> submit(byte[] data) {
    RaftServer.Division division = leadership.division();
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(division.getId())
            .setGroupId(division.getMemberId().getGroupId())
            .setCallId(++calls)
            .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(data)))
            .setType(RaftClientRequest.writeRequestType())
            .build();
    try {
      return ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(request);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Derives the outcome from Ratis' reply. If Ratis loses leadership during the call, it may reject
   * an entry that it has already appended.
   */
  private static Appended appended(CompletableFuture<RaftClientReply> reply) {
    if (!reply.isDone()) {
      return Appended.YES;
    }
    Throwable rejection =
        reply.isCompletedExceptionally() ? reply.exceptionNow() : reply.resultNow().getException();
    return switch (rejection) {
      case null -> Appended.YES;
      case LeaderNotReadyException _, LeaderSteppingDownException _ -> Appended.NOT_LEADING;
      default -> {
        LOG.info(
            "this member will not append any more entries in this term: {}", rejection.toString());
        yield Appended.UNKNOWN;
      }
    };
  }
}
