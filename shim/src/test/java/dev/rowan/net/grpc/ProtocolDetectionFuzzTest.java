package dev.rowan.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.fuzz.Choices;
import dev.rowan.fuzz.FuzzContract;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** Fuzzes the first bytes of a connection to a port that serves only HTTP/1.1. */
class ProtocolDetectionFuzzTest extends FuzzContract {
  private static final ByteString PREFACE =
      ByteString.copyFrom(Http2CodecUtil.connectionPrefaceBuf().nioBuffer());

  @Override
  protected List<byte[]> samples() {
    return List.of(
        PREFACE.toByteArray(),
        "PUT / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
        "GET /health HTTP/1.1\r\nHost: h\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
        new byte[] {22, 3, 1, 0, 5, 1});
  }

  /** The state of a connection after the input has been read. */
  private enum Outcome {
    WAITING,
    SERVED,
    CLOSED
  }

  private static Outcome expected(ByteString bytes) {
    if (PREFACE.startsWith(bytes) && !bytes.equals(PREFACE)) {
      return Outcome.WAITING;
    }
    boolean method = bytes.byteAt(0) >= 'A' && bytes.byteAt(0) <= 'Z';
    return method && !bytes.startsWith(PREFACE) ? Outcome.SERVED : Outcome.CLOSED;
  }

  @Override
  protected void read(byte[] input) {
    AtomicBoolean served = new AtomicBoolean();
    var http = new HttpConnections(pipeline -> served.set(true));
    var setup = new ConnectionSetup(true, null, new HeldConnections(), http, Duration.ofHours(1));
    var channel = new EmbeddedChannel(setup.firstHandler(null));
    ByteBuf wire = Unpooled.wrappedBuffer(input);
    Choices cuts = new Choices(input);

    while (wire.isReadable() && channel.isOpen()) {
      channel.writeInbound(
          wire.readRetainedSlice(Math.min(wire.readableBytes(), 1 + cuts.below(40))));
    }

    Outcome outcome =
        served.get() ? Outcome.SERVED : channel.isOpen() ? Outcome.WAITING : Outcome.CLOSED;
    assertThat(outcome).isEqualTo(expected(ByteString.copyFrom(input)));
    if (outcome == Outcome.SERVED) {
      ByteBuf passed = Unpooled.buffer();
      for (ByteBuf part = channel.readInbound(); part != null; part = channel.readInbound()) {
        passed.writeBytes(part);
        part.release();
      }
      assertThat(passed).isEqualTo(Unpooled.wrappedBuffer(input));
    }
    channel.finishAndReleaseAll();
  }
}
