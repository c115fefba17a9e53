package dev.rowan.store;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.FollowRows;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Upstream;
import io.grpc.stub.StreamObserver;
import java.util.Map;

/** The parts of a {@link Store} that a follower needs besides etcd's operations. Any thread. */
public final class Replica {
  private final StoreParts parts;

  Replica(StoreParts parts) {
    this.parts = parts;
  }

  /** Passes clients' commands and linearizable reads to an upstream. Called before the start. */
  public void follow(Upstream upstream) {
    parts.upstream = upstream;
  }

  /** The ownership as far as this instance has read the log. It may be newer than the view. */
  public Ownership ownership() {
    return parts.state.ownership().committed().ownership();
  }

  /** The content of the {@link FollowRows} by their ids. Empty if the store never followed. */
  public Map<ByteString, ByteString> rows() {
    return parts.state.ownership().committed().all();
  }

  /** Orders a client's command in this store. Unless it is the owner, it rejects the command. */
  public <R> void submitHere(Command<R> command, Caller caller, StreamObserver<R> reply) {
    parts.sequencer.submit(command, caller, reply);
  }

  /** Sets or removes the mark by which older versions reject the store. Blocks. */
  public void mark(boolean follower) throws LogException, InterruptedException {
    var _ =
        parts.sequencer.runUpkeep(() -> {
          parts.log.markFollower(follower);
          return follower;
        });
  }
}
