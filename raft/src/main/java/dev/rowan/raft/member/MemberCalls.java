package dev.rowan.raft.member;

import com.google.protobuf.ByteString;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerLink;
import dev.rowan.raft.transport.PeerLinks;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Sends the application's calls to other members. Thread-safe and non-blocking. */
final class MemberCalls implements AutoCloseable {
  private final PeerLinks links;
  private final RaftConfig.Limits limits;
  private final long memberId;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final AtomicLong inFlightBytes = new AtomicLong();
  private volatile boolean closed;

  MemberCalls(RaftConfig config, PeerLinks links) {
    this.links = links;
    limits = config.limits();
    memberId = config.memberId();
  }

  CompletableFuture<ByteString> call(long peerId, ByteString request, Duration atMost) {
    if (peerId == memberId || request.size() > limits.entryBytesMax()) {
      throw new IllegalArgumentException(
          ("invalid call of %s bytes to member %016x: the limit is %s bytes, and a member "
                  + "can't call itself")
              .formatted(request.size(), peerId, limits.entryBytesMax()));
    }
    if (closed) {
      return CompletableFuture.failedFuture(new RaftException.Stopped());
    }
    int calls = inFlight.incrementAndGet();
    long bytes = inFlightBytes.addAndGet(request.size());
    if (calls > limits.pendingMax() || bytes > limits.pendingBytesMax()) {
      release(request);
      return CompletableFuture.failedFuture(new RaftException.Busy("too many calls are in flight"));
    }
    PeerLink link = links.link(peerId);
    if (link == null) {
      release(request);
      return CompletableFuture.failedFuture(
          new RaftException.NotSent("member %016x is unreachable".formatted(peerId)));
    }
    return send(link, request, atMost);
  }

  private void release(ByteString request) {
    inFlight.decrementAndGet();
    inFlightBytes.addAndGet(-request.size());
  }

  private CompletableFuture<ByteString> send(PeerLink link, ByteString request, Duration atMost) {
    CompletableFuture<ByteString> reply = new CompletableFuture<>();
    var _ =
        link.ask(
                Frame.CALL,
                Payload.ofBytes(request.asReadOnlyByteBuffer()),
                atMost,
                MemberCalls::bytes)
            .whenComplete((body, thrown) -> {
              // Stop counting the request as in flight before delivering the reply. Otherwise the
              // caller's next call could exceed the limits and be rejected.
              release(request);
              if (thrown == null) {
                reply.complete(body);
              } else {
                reply.completeExceptionally(failure(PeerError.of(thrown)));
              }
            });
    return reply;
  }

  private static ByteString bytes(ByteBuf body) {
    return ByteString.copyFrom(body.nioBuffer());
  }

  private static RaftException failure(PeerError error) {
    String why = String.valueOf(error.getMessage());
    return switch (error.code()) {
      case NOT_SENT, NOT_LEADER, REFUSED, REMOVED -> new RaftException.NotSent(why);
      case UNREACHABLE, FAILED -> new RaftException.UnknownOutcome(why);
    };
  }

  @Override
  public void close() {
    closed = true;
  }
}
