package dev.rowan.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.fuzz.Choices;
import dev.rowan.fuzz.FuzzContract;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;

/** Fuzzes the decoding of frames between members, with the input split at arbitrary points. */
class FrameFuzzTest extends FuzzContract {
  private static final int FRAME_BYTES_MAX = 1024;

  private static final List<Parser<?>> MESSAGES =
      List.of(
          RequestVoteRequestProto.parser(),
          AppendEntriesRequestProto.parser(),
          InstallSnapshotRequestProto.parser(),
          StartLeaderElectionRequestProto.parser());

  @Override
  protected void read(byte[] input) {
    framesArriveAsTheyWereSent(new Choices(input));
    anythingIsCutIntoFramesOrRejected(input);
    bodiesAreReadOrRejected(input);
  }

  /** A frame's kind, call id and body. */
  private record Sent(byte kind, long call, ByteString body) {
    static Sent read(ByteBuf frame) {
      return new Sent(frame.readByte(), frame.readLong(), ByteString.copyFrom(frame.nioBuffer()));
    }
  }

  private static void framesArriveAsTheyWereSent(Choices choices) {
    List<Sent> sent = new ArrayList<>();
    ByteBuf wire = Unpooled.buffer();
    int frames = choices.below(6);
    for (int i = 0; i < frames; i++) {
      Sent frame = new Sent((byte) choices.below(24), choices.number(), choices.bytes(255));
      Payload body = Payload.ofBytes(frame.body.asReadOnlyByteBuffer());
      ByteBuf encoded = Frame.encode(ByteBufAllocator.DEFAULT, frame.kind, frame.call, body);
      wire.writeBytes(encoded);
      encoded.release();
      sent.add(frame);
    }

    assertThat(received(wire, choices)).isEqualTo(sent);
  }

  private static void anythingIsCutIntoFramesOrRejected(byte[] input) {
    try {
      var _ = received(Unpooled.wrappedBuffer(input), new Choices(new byte[0]));
    } catch (DecoderException | IndexOutOfBoundsException e) {
      // A frame is too long, or too short for its header, so the connection would be closed.
    }
  }

  private static List<Sent> received(ByteBuf wire, Choices cuts) {
    var channel = new EmbeddedChannel(Frame.decoder(FRAME_BYTES_MAX));
    List<Sent> received = new ArrayList<>();
    try {
      while (wire.isReadable()) {
        int size = Math.min(wire.readableBytes(), 1 + cuts.below(256));
        channel.writeInbound(wire.readRetainedSlice(size));
        for (ByteBuf frame = channel.readInbound(); frame != null; frame = channel.readInbound()) {
          try {
            assertThat(frame.readableBytes()).isLessThanOrEqualTo(FRAME_BYTES_MAX);
            received.add(Sent.read(frame));
          } finally {
            frame.release();
          }
        }
      }
      return received;
    } finally {
      channel.finishAndReleaseAll();
      wire.release();
    }
  }

  /**
   * A RuntimeException is acceptable because it is returned to the calling member, whereas an Error
   * would terminate the thread.
   */
  private static void bodiesAreReadOrRejected(byte[] input) {
    List<Runnable> readings = new ArrayList<>();
    MESSAGES.forEach(
        parser -> readings.add(() -> Payload.parse(Unpooled.wrappedBuffer(input), parser)));
    readings.add(() -> PeerError.read(Unpooled.wrappedBuffer(input)));
    for (Runnable reading : readings) {
      try {
        reading.run();
      } catch (IllegalArgumentException | IllegalStateException | IndexOutOfBoundsException e) {
        assertThat(e).hasMessageNotContaining("null");
      }
    }
  }
}
