package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Suite;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests compatibility with followers that run version 0.1, which stream their proposals to the
 * leader. The frames are built byte by byte, exactly as that version writes them.
 */
@Suite.Ci
class ProposalStreamsTest {
  private static final byte HELLO = 1;
  private static final byte STREAM = 6;
  private static final byte PROPOSE = 7;
  private static final byte READ_INDEX = 8;
  private static final byte PING = 11;
  private static final byte REPLY = 20;
  private static final byte REFUSED = 22;
  private static final long MAGIC = 0x524F_5741_4E52_0001L;
  private static final long SESSION = 5;
  private static final long STREAM_NUMBER = 77;

  @TempDir Path directory;

  /** A connection from simulated member 9 to another member. */
  private static final class OlderMember implements AutoCloseable {
    private final Socket socket = new Socket();
    private final DataOutputStream out;
    private final DataInputStream in;

    OlderMember(InetSocketAddress to, long id) throws IOException {
      socket.connect(to);
      socket.setSoTimeout((int) Duration.ofSeconds(20).toMillis());
      out = new DataOutputStream(socket.getOutputStream());
      in = new DataInputStream(socket.getInputStream());
      send(HELLO, 1, longs(MAGIC, Cluster.ID, 9, id));
      assertThat(kindOfAnswerTo(1)).isEqualTo(REPLY);
    }

    private static byte[] longs(long... values) {
      ByteBuffer bytes = ByteBuffer.allocate(values.length * Long.BYTES);
      for (long value : values) {
        bytes.putLong(value);
      }
      return bytes.array();
    }

    private void send(byte kind, long number, byte[] body) throws IOException {
      out.writeInt(1 + Long.BYTES + body.length);
      out.writeByte(kind);
      out.writeLong(number);
      out.write(body);
      out.flush();
    }

    private byte kindOfAnswerTo(long number) throws IOException {
      byte[] frame = new byte[in.readInt()];
      in.readFully(frame);
      assertThat(ByteBuffer.wrap(frame, 1, Long.BYTES).getLong()).isEqualTo(number);
      return frame[0];
    }

    void stream(long term, long firstSequence) throws IOException {
      send(STREAM, STREAM_NUMBER, longs(SESSION, term, firstSequence));
    }

    void propose(long sequence, long term, String text) throws IOException {
      ByteString header =
          ByteString.copyFrom(new byte[] {1})
              .concat(ByteString.copyFrom(longs(SESSION, sequence, term)));
      send(PROPOSE, STREAM_NUMBER, header.concat(ByteString.copyFromUtf8(text)).toByteArray());
    }

    boolean rejected() throws IOException {
      return kindOfAnswerTo(STREAM_NUMBER) == REFUSED;
    }

    /** Returns whether everything sent so far was accepted. */
    boolean accepted() throws IOException {
      send(PING, 2, new byte[0]);
      return kindOfAnswerTo(2) == REPLY;
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  @Test
  void olderFollowerGetsReadIndexWithoutSendingItsTerm() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(Cluster.PATIENT).begin(3)) {
      cluster.write("before");
      long leader = cluster.awaitLeader();
      try (OlderMember member = new OlderMember(cluster.member(leader).address(), leader)) {
        member.send(READ_INDEX, 2, new byte[0]);

        assertThat(member.kindOfAnswerTo(2)).isEqualTo(REPLY);
      }
    }
  }

  @Test
  void streamedProposalsAreAppliedOnceAndInOrder() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(Cluster.PATIENT).begin(3)) {
      long term = cluster.write("before").term();
      InetSocketAddress leader = cluster.member(cluster.awaitLeader()).address();
      try (OlderMember member = new OlderMember(leader, cluster.awaitLeader())) {
        member.stream(term, 3);
        member.propose(3, term, "three");
        member.propose(4, term, "four");
        assertThat(member.accepted()).isTrue();
      }
      // After losing the connection, the follower resends every proposal whose outcome is unknown.
      try (OlderMember member = new OlderMember(leader, cluster.awaitLeader())) {
        member.stream(term, 4);
        member.propose(4, term, "four");
        member.propose(5, term, "five");
        assertThat(member.accepted()).isTrue();

        member.propose(7, term, "after a gap");
        assertThat(member.rejected()).isTrue();
      }
      cluster.write("after");
      cluster.awaitReplicated("after");

      assertThat(cluster.ledger(1).texts())
          .containsExactly("before", "three", "four", "five", "after");
    }
  }

  @Test
  void proposalStreamIsRejectedUnlessSentToLeaderInCurrentTerm() throws Exception {
    try (Cluster cluster = new Cluster(directory).timing(Cluster.PATIENT).begin(3)) {
      long term = cluster.write("before").term();
      long leader = cluster.awaitLeader();
      long follower = cluster.aFollower();
      try (OlderMember member = new OlderMember(cluster.member(follower).address(), follower)) {
        member.stream(term, 1);
        assertThat(member.rejected()).isTrue();
      }
      try (OlderMember member = new OlderMember(cluster.member(leader).address(), leader)) {
        member.stream(term - 1, 1);
        assertThat(member.rejected()).isTrue();
        member.propose(1, term - 1, "late");
        assertThat(member.rejected()).isTrue();
      }
      cluster.write("after");
      cluster.awaitReplicated("after");

      assertThat(cluster.ledger(1).texts()).containsExactly("before", "after");
    }
  }
}
