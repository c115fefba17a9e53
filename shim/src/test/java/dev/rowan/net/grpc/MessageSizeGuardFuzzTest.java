package dev.rowan.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.fuzz.Choices;
import dev.rowan.fuzz.FuzzContract;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameListener;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Fuzzes the size guard with the messages of a gRPC stream, split into frames at arbitrary points.
 */
class MessageSizeGuardFuzzTest extends FuzzContract {
  private static final int MESSAGE_BYTES_MAX = 300;
  private static final int PREFIX_BYTES = 5;
  private static final int STREAM = 1;

  @Override
  protected void read(byte[] input) throws Http2Exception {
    Choices choices = new Choices(input);
    byte[] body = body(choices);
    int rejectedAt = prefixEndOfFirstTooLarge(body);
    var passed = new Passed();
    Http2ConnectionHandler handler =
        new Http2ConnectionHandlerBuilder().server(true).frameListener(passed).build();
    MemoryPool pool = MemoryPool.ofProcess();
    var channel = new EmbeddedChannel(handler);
    MessageSizeGuard.install(handler, MESSAGE_BYTES_MAX, new ConnectionCuts(pool).track(channel));
    Http2FrameListener guarded = handler.decoder().frameListener();
    ChannelHandlerContext context = channel.pipeline().context(handler);
    handler.connection().remote().createStream(STREAM, false);

    int sent = 0;
    int before = 0;
    while (sent < body.length && !passed.reset) {
      before = sent;
      int size = Math.min(body.length - sent, choices.below(200));
      size = choices.more() ? size : body.length - sent;
      ByteBuf frame = Unpooled.wrappedBuffer(body, sent, size);
      assertThat(guarded.onDataRead(context, STREAM, frame, 0, false)).isEqualTo(size);
      sent += size;
    }

    assertThat(passed.reset).isEqualTo(rejectedAt >= 0);
    if (rejectedAt >= 0) {
      assertThat(rejectedAt).isBetween(before + 1, sent);
    }
    assertThat(passed.data.toByteArray())
        .isEqualTo(Arrays.copyOf(body, passed.reset ? before : sent));
    channel.finishAndReleaseAll();
    assertThat(pool.used(Account.NETWORK) + pool.used(Account.CALLS)).isZero();
  }

  /** Generates length-prefixed messages. Some of the prefixes contain an arbitrary length. */
  private static byte[] body(Choices choices) {
    List<ByteString> parts = new ArrayList<>();
    int messages = choices.below(8);
    for (int i = 0; i < messages; i++) {
      ByteString message = choices.bytes(255).concat(choices.bytes(60));
      int length = choices.below(8) == 1 ? (int) choices.number() : message.size();
      ByteBuffer prefix = ByteBuffer.allocate(PREFIX_BYTES);
      parts.add(ByteString.copyFrom(prefix.put((byte) 0).putInt(length).flip()).concat(message));
    }
    return ByteString.copyFrom(parts).toByteArray();
  }

  /**
   * Returns the offset at which the length prefix of the first oversized message ends, or -1 if no
   * message is oversized.
   */
  private static int prefixEndOfFirstTooLarge(byte[] body) {
    long at = 0;
    while (at + PREFIX_BYTES <= body.length) {
      long length = Integer.toUnsignedLong(ByteBuffer.wrap(body).getInt((int) at + 1));
      at += PREFIX_BYTES;
      if (length > MESSAGE_BYTES_MAX) {
        return (int) at;
      }
      at += length;
    }
    return -1;
  }

  /** Records the frames that the guard lets through. */
  private static final class Passed extends Http2FrameAdapter {
    private ByteString data = ByteString.EMPTY;
    private boolean reset;

    @Override
    public int onDataRead(
        ChannelHandlerContext context, int stream, ByteBuf frame, int padding, boolean end) {
      data = data.concat(ByteString.copyFrom(frame.nioBuffer()));
      return frame.readableBytes() + padding;
    }

    @Override
    public void onRstStreamRead(ChannelHandlerContext context, int stream, long code) {
      reset = true;
    }
  }
}
