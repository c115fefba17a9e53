package dev.rowan.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.rowan.raft.Cluster;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class IncomingCallsTest {
  @TempDir Path directory;

  @Test
  void memberOfAVersionWithoutRecoveryTermsIsToldToUpgrade() throws Exception {
    Payload hello = Payload.ofLongs(Frame.MAGIC, Cluster.ID, 2, 1);
    ByteBuf frame = Frame.encode(ByteBufAllocator.DEFAULT, Frame.HELLO, 1, hello);
    try (Cluster cluster = Cluster.of(1, directory);
        Socket caller = new Socket()) {
      caller.connect(cluster.listen(1));
      caller.getOutputStream().write(ByteBufUtil.getBytes(frame));

      assertThat(caller.getInputStream().readAllBytes()).asString().contains("too old");
    } finally {
      frame.release();
    }
  }

  @Test
  void refusedMemberIsNotAlsoReportedAsAnotherProgram() throws Exception {
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    var logger = (Logger) LoggerFactory.getLogger(IncomingCalls.class);
    logger.setLevel(Level.WARN);
    logger.addAppender(lines);
    lines.start();
    Payload helloToAnotherMember = Payload.ofLongs(Frame.MAGIC, Cluster.ID, 2, 3);
    ByteBuf frames =
        Unpooled.wrappedBuffer(
            Frame.encode(ByteBufAllocator.DEFAULT, Frame.HELLO, 1, helloToAnotherMember),
            Frame.encode(ByteBufAllocator.DEFAULT, Frame.LEADERLESS, 2, Payload.EMPTY));
    try (Cluster cluster = Cluster.of(1, directory);
        Socket caller = new Socket()) {
      caller.connect(cluster.listen(1));
      caller.getOutputStream().write(ByteBufUtil.getBytes(frames));

      assertThat(caller.getInputStream().readAllBytes()).isNotEmpty();
    } finally {
      frames.release();
      logger.detachAppender(lines);
      logger.setLevel(null);
    }

    assertThat(lines.list)
        .map(ILoggingEvent::getMessage)
        .containsExactly("refused a member of another cluster or address");
  }
}
