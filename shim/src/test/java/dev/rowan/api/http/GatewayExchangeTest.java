package dev.rowan.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.etcd.StartException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how request bodies are converted to the messages of a call, and how the call terminates
 * (H-6).
 */
class GatewayExchangeTest {
  private static final String HEAD = " HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n";
  private static final String GRANT = "POST /v3/lease/grant" + HEAD;
  private static final String KEEP_ALIVE = "POST /v3/lease/keepalive" + HEAD + "\r\n";
  private static final String LAST = "0\r\n\r\n";

  /** A message that is too large to be parsed on the event loop. */
  private static final String LARGE =
      "{\"ID\":7,\"unknown\":\"" + "x".repeat(GatewayExchange.INLINE_BYTES_MAX) + "\"}";

  private EmbeddedHttp http;

  @BeforeEach
  void open() throws StartException {
    http = new EmbeddedHttp();
  }

  @AfterEach
  void close() {
    http.close();
  }

  @Test
  void unaryCallStartsOnceBodyIsComplete() {
    http.send(GRANT + "\r\n");
    http.chunk("{\"ID\":");
    http.chunk("7}");
    assertThat(http.leases.received).isEmpty();

    http.send(LAST);
    http.leases.grant(7);

    assertThat(http.leases.received).containsExactly(7L);
    assertThat(http.received()).startsWith("HTTP/1.1 200 OK").endsWith("\r\n\r\n{\"ID\":\"7\"}");
  }

  @Test
  void unaryCallUsesFirstObjectInBody() {
    http.send(GRANT + "\r\n");
    http.chunk("{\"ID\":7}{\"ID\":8} rest");
    http.send(LAST);

    assertThat(http.leases.received).containsExactly(7L);
  }

  @Test
  void unaryCallWithEmptyBodyUsesDefaultRequest() {
    http.send(GRANT + "\r\n" + LAST);

    assertThat(http.leases.received).containsExactly(0L);
  }

  @Test
  void oversizedBodyIsDrainedAndRejected() {
    http.send(GRANT + "\r\n");
    for (int i = 0; i < 10; i++) {
      assertThat(http.chunk("x".repeat(EmbeddedHttp.MESSAGE_BYTES_MAX))).isEmpty();
    }

    assertThat(http.send(LAST)).startsWith("HTTP/1.1 429 ").doesNotContain("close");
    assertThat(http.leases.received).isEmpty();
  }

  @Test
  void largeMessageIsParsedOnAnotherThread() {
    http.send(GRANT + "\r\n");
    http.chunk(LARGE);
    http.send(LAST);
    assertThat(http.leases.received).isEmpty();

    http.backgroundTasks.remove().run();
    http.received();

    assertThat(http.leases.received).containsExactly(7L);
  }

  @Test
  void callIsCancelledWhenTimeoutExpires() {
    http.send(GRANT + "Grpc-Timeout: 5S\r\n\r\n" + LAST);
    assertThat(http.leases.received).hasSize(1);

    http.advanceTime(Duration.ofSeconds(5));

    assertThat(http.received())
        .startsWith("HTTP/1.1 504 ")
        .doesNotContain("close")
        .endsWith("{\"code\":4,\"message\":\"context deadline exceeded\"}");
    assertThat(http.leases.cancelled).isTrue();
  }

  @Test
  void callTimesOutWhileBodyIsStillArriving() {
    http.send(GRANT + "Grpc-Timeout: 5S\r\n\r\n");
    http.chunk("{\"ID\":");

    http.advanceTime(Duration.ofSeconds(5));

    assertThat(http.received()).startsWith("HTTP/1.1 504 ");
    assertThat(http.chunk("7}")).isEmpty();
    assertThat(http.send(LAST)).isEmpty();
    assertThat(http.isOpen()).isFalse();
    assertThat(http.leases.received).isEmpty();
  }

  @Test
  void messageParsedAfterTimeoutIsNotSent() {
    http.send(GRANT + "Grpc-Timeout: 5S\r\n\r\n");
    http.chunk(LARGE);
    http.send(LAST);
    http.advanceTime(Duration.ofSeconds(5));
    assertThat(http.received()).startsWith("HTTP/1.1 504 ");

    http.backgroundTasks.remove().run();

    assertThat(http.received()).isEmpty();
    assertThat(http.leases.received).isEmpty();
  }

  @Test
  void streamKeepsMessageOrderWhileLargeMessageIsParsed() {
    http.send(KEEP_ALIVE);
    http.chunk("{\"ID\":6}" + LARGE + "{\"ID\":8}");
    http.send(LAST);
    assertThat(http.leases.received).containsExactly(6L);
    assertThat(http.leases.ended).isFalse();

    http.backgroundTasks.remove().run();
    http.received();

    assertThat(http.leases.received).containsExactly(6L, 7L, 8L);
    assertThat(http.leases.ended).isTrue();
  }

  /**
   * Until the service is ready for more messages, the server stops reading, so the data stays in
   * the client's socket.
   */
  @Test
  void streamMessagesAreHeldUntilServiceRequestsThem() {
    http.leases.autoRequest = false;
    http.send(KEEP_ALIVE);
    http.chunk("{\"ID\":6}{\"ID\":7}");
    http.chunk("{\"ID\":8}");
    http.send(LAST);
    assertThat(http.leases.received).isEmpty();

    for (int taken = 1; taken <= 3; taken++) {
      http.leases.keepAlives().request(1);
      http.received();
      assertThat(http.leases.received).hasSize(taken);
    }

    http.leases.keepAlives().request(1);
    http.received();

    assertThat(http.leases.received).containsExactly(6L, 7L, 8L);
    assertThat(http.leases.ended).isTrue();
  }

  @Test
  void streamResponsesAreHeldUntilClientReads() {
    http.send(KEEP_ALIVE);
    http.clientReads(false);
    assertThat(http.chunk("{\"ID\":7}")).isEmpty();
    assertThat(http.leases.received).containsExactly(7L);

    http.clientReads(true);

    assertThat(http.received()).contains("{\"result\":{\"ID\":\"7\"}}");
  }

  @Test
  void restOfBodyIsDiscardedWhenServiceClosesStream() {
    http.send(KEEP_ALIVE);
    http.chunk("{\"ID\":7}");

    http.leases.keepAlives().onCompleted();

    assertThat(http.received()).isEqualTo(LAST);
    assertThat(http.chunk("{\"ID\":8}")).isEmpty();
    assertThat(http.send(LAST)).isEmpty();
    assertThat(http.isOpen()).isFalse();
    assertThat(http.leases.received).containsExactly(7L);
  }

  @Test
  void streamTruncatedInMiddleOfMessageFails() {
    http.send(KEEP_ALIVE);
    http.chunk("{\"ID\":7}{\"ID\":");

    assertThat(http.send(LAST))
        .contains("{\"error\":{\"code\":3,\"message\":\"unexpected EOF\"}}")
        .endsWith(LAST);
    assertThat(http.leases.cancelled).isTrue();
    assertThat(http.isOpen()).isTrue();
  }

  @Test
  void incompleteStreamMessageTimesOut() {
    http.send(KEEP_ALIVE);
    http.chunk("{\"ID\":7}");
    http.advanceTime(EmbeddedHttp.MESSAGE_TIME_MAX);
    http.chunk("{\"ID\":");
    http.advanceTime(EmbeddedHttp.MESSAGE_TIME_MAX.dividedBy(2));
    assertThat(http.received()).isEmpty();

    http.advanceTime(EmbeddedHttp.MESSAGE_TIME_MAX.dividedBy(2));

    assertThat(http.received()).contains("\"code\":4").endsWith(LAST);
  }
}
