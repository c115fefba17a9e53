package dev.rowan.features.quorum.forward;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.features.quorum.UnreplicatedMembers;
import dev.rowan.proto.rowanpb.Reply;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.member.RaftMembers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests calls between the members of a quorum over Raft's connections. */
final class CommandRelayTest {
  private static final Duration LONG = Duration.ofSeconds(20);

  @TempDir Path directory;

  private static CommandRelay relay(long id) {
    return new CommandRelay(id, () -> ByteString.copyFromUtf8("member " + id));
  }

  private static Reply get(PeerClient carrier, long to) throws Exception {
    return Reply.parseFrom(
        carrier.carry(to, ByteString.EMPTY, LONG).get(LONG.toSeconds(), TimeUnit.SECONDS));
  }

  /** A member that isn't serving yet or isn't the leader replies that it has executed nothing. */
  @Test
  void callReachesRunningMemberButIsNotSentToStoppedMember() throws Exception {
    List<Peer> peers = UnreplicatedMembers.peers(1, 2);
    RaftMember one = UnreplicatedMembers.open(1, peers, relay(1), directory);
    RaftMember other = UnreplicatedMembers.open(2, peers, relay(2), directory);
    try {
      PeerClient carrier = other::call;
      await()
          .atMost(LONG)
          .ignoreExceptions()
          .until(() -> get(carrier, 1).equals(Reply.newBuilder().setNotLeading(true).build()));
      assertThat(RaftMembers.discover(peers.getFirst().address(), null, LONG).description())
          .isEqualTo(ByteString.copyFromUtf8("member 1"));
      one.close();

      await()
          .atMost(LONG)
          .untilAsserted(() ->
              assertThatThrownBy(() -> get(carrier, 1))
                  .cause()
                  .isInstanceOf(RaftException.NotSent.class));
      other.close();
      assertThatThrownBy(() -> get(carrier, 1)).cause().isInstanceOf(RaftException.Stopped.class);
    } finally {
      one.close();
      other.close();
    }
  }
}
