package dev.rowan.quorum.forward;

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
 * Connects this member's sequencer to the other members: forwards its clients' commands to the
 * leader, and accepts the other members' commands while it leads. Exists before the sequencer,
 * because Raft needs it to open the member. Any thread; nothing waits.
 */
public final class CommandRelay implements LeadershipListener, PeerCalls {
  private static final ByteString NOT_LEADING =
      Reply.newBuilder().setNotLeading(true).build().toByteString();

  private final long memberId;
  private final Supplier<ByteString> description;

  /** The two directions, once there is a sequencer. */
  private record Serving(CommandForwarder forwarder, CommandReceiver receiver) {}

  private volatile @Nullable Serving serving;
  private volatile long leaderId;

  /**
   * @param description of this member, for discovery requests
   */
  public CommandRelay(long memberId, Supplier<ByteString> description) {
    this.memberId = memberId;
    this.description = description;
  }

  /**
   * Starts to forward commands, and to accept them.
   *
   * @param identity of this member, for the headers of its answers
   * @param requestTimeout the sequencer's
   */
  public synchronized void serve(
      CommandQueue sequencer, Identity identity, Carrier carrier, Duration requestTimeout) {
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

  /** Completed once the commands that other members have sent until now are answered. */
  public CompletableFuture<Void> settled() {
    Serving running = serving;
    return running == null ? CompletableFuture.completedFuture(null) : running.receiver().settled();
  }

  @Override
  public ByteString describe() {
    return description.get();
  }
}
