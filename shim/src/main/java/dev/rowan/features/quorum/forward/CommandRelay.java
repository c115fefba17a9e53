package dev.rowan.features.quorum.forward;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.Identity;
import dev.rowan.proto.rowanpb.Reply;
import dev.rowan.raft.LeadershipListener;
import dev.rowan.raft.PeerCalls;
import dev.rowan.store.request.CommandQueue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects this member's sequencer to the other members. Forwards the commands of local clients to
 * the leader, and accepts commands from other members while this member is the leader. The relay is
 * created before the sequencer, because Raft needs it to open the member. Thread-safe and
 * non-blocking.
 */
public final class CommandRelay implements LeadershipListener, PeerCalls {
  private static final ByteString NOT_LEADING =
      Reply.newBuilder().setNotLeading(true).build().toByteString();

  private final long memberId;
  private final Supplier<ByteString> description;

  /** The outgoing and incoming sides of the relay, which are created once the sequencer exists. */
  private record Serving(CommandForwarder forwarder, CommandReceiver receiver) {}

  private volatile @Nullable Serving serving;
  private volatile long leaderId;

  /**
   * Creates a relay that is inactive until {@link #serve} is called.
   *
   * @param description supplies this member's response to discovery requests
   */
  public CommandRelay(long memberId, Supplier<ByteString> description) {
    this.memberId = memberId;
    this.description = description;
  }

  /**
   * Starts forwarding and accepting commands.
   *
   * @param identity this member's identity, for the response headers
   * @param requestTimeout the sequencer's request timeout
   */
  public synchronized void serve(
      CommandQueue sequencer, Identity identity, PeerClient carrier, Duration requestTimeout) {
    CommandForwarder forwarder =
        new CommandForwarder(memberId, sequencer, identity, carrier, requestTimeout);
    serving = new Serving(forwarder, new CommandReceiver(sequencer, requestTimeout));
    forwarder.leader(leaderId);
    sequencer.forwardTo(forwarder);
  }

  @Override
  public synchronized void changed(long term, long leader) {
    leaderId = leader;
    Serving running = serving;
    if (running != null) {
      running.forwarder().leader(leader);
    }
  }

  @Override
  public CompletableFuture<ByteString> call(long from, ByteString request) {
    Serving running = serving;
    if (running == null || leaderId != memberId) {
      return CompletableFuture.completedFuture(NOT_LEADING);
    }
    return running.receiver().answer(request);
  }

  /**
   * Returns a future that completes once all commands received from other members so far have a
   * response.
   */
  public CompletableFuture<Void> whenDrained() {
    Serving running = serving;
    return running == null
        ? CompletableFuture.completedFuture(null)
        : running.receiver().whenDrained();
  }

  @Override
  public ByteString describe() {
    return description.get();
  }
}
