package dev.rowan.raft;

import com.google.protobuf.ByteString;
import java.io.IOException;

/** Receives the proposals in a log, in their order, as {@link RaftStateMachine#apply} would. */
@FunctionalInterface
public interface LoggedProposals {
  void apply(LogPosition position, ByteString proposal) throws IOException;
}
