package dev.rowan.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.etcd.StartException;
import dev.rowan.net.grpc.ClientPort;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the order of requests and responses on an HTTP connection, and when the connection closes.
 */
class HttpConnectionTest {
  private static final String GET = "GET /livez HTTP/1.1\r\nHost: a\r\n\r\n";
  private static final String HELD = "GET /readyz/linearizable_read HTTP/1.1\r\nHost: a\r\n\r\n";
  private static final String STREAM =
      "POST /v3/lease/keepalive HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n";
  private static final Duration ONE_MILLI = Duration.ofMillis(1);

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
  void pipelinedRequestWaitsForPreviousResponse() {
    assertThat(http.send(HELD + GET)).isEmpty();
    assertThat(http.reads).hasSize(1);

    http.reads.remove().run();

    assertThat(http.received()).containsSubsequence("200 OK", "ok\n", "200 OK", "ok\n");
    assertThat(http.send(GET)).startsWith("HTTP/1.1 200 OK");
  }

  @Test
  void absoluteUrlIsAcceptedAsRequestTarget() {
    assertThat(http.send("GET http://proxy.example/livez HTTP/1.1\r\nHost: a\r\n\r\n"))
        .startsWith("HTTP/1.1 200 OK");
  }

  @Test
  void malformedRequestIsRejectedAfterPreviousResponse() {
    assertThat(http.send(HELD + "GARBAGE\r\n\r\n")).isEmpty();

    http.reads.remove().run();

    assertThat(http.received()).containsSubsequence("200 OK", "400 Bad Request", "close");
  }

  @Test
  void expectHeaderGets100ContinueResponse() {
    String head =
        "POST /livez HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\nExpect: 100-continue\r\n";

    assertThat(http.send(head + "\r\n")).isEqualTo("HTTP/1.1 100 Continue\r\n\r\n");

    assertThat(http.send("{}")).startsWith("HTTP/1.1 405 ");
    assertThat(http.send(GET)).startsWith("HTTP/1.1 200 OK");
  }

  @Test
  void connectionClosesIfNoRequestArrivesInTime() {
    http.advanceTime(HttpConnection.HEAD_TIMEOUT.minus(ONE_MILLI));
    assertThat(http.isOpen()).isTrue();

    http.advanceTime(ONE_MILLI);

    assertThat(http.isOpen()).isFalse();
  }

  @Test
  void idleConnectionStaysOpenUntilIdleTimeout() {
    http.send(GET);
    http.advanceTime(HttpConnection.IDLE_MAX.minus(ONE_MILLI));
    assertThat(http.send(GET)).startsWith("HTTP/1.1 200 OK");

    http.advanceTime(HttpConnection.IDLE_MAX);

    assertThat(http.isOpen()).isFalse();
  }

  @Test
  void connectionClosesWhenRequestBodyTimesOut() {
    http.send("POST /livez HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{");
    http.advanceTime(HttpConnection.BODY_TIMEOUT.minus(ONE_MILLI));
    assertThat(http.isOpen()).isTrue();

    http.advanceTime(ONE_MILLI);

    assertThat(http.isOpen()).isFalse();
  }

  @Test
  void slowResponsesAndStreamBodiesDoNotTimeOut() {
    http.send(HELD);
    http.advanceTime(Duration.ofHours(1)).reads.remove().run();
    assertThat(http.received()).startsWith("HTTP/1.1 200 OK");

    http.send(STREAM);
    http.advanceTime(Duration.ofHours(1));

    assertThat(http.chunk("{\"ID\":7}")).contains("\"ID\":\"7\"");
  }

  /**
   * The server reads the rest of the body before closing, so that the client receives the response.
   */
  @Test
  void earlyErrorResponseClosesConnectionAfterBodyIsDrained() {
    http.send(STREAM);

    assertThat(http.chunk("xyz")).startsWith("HTTP/1.1 400 ").containsIgnoringCase("close");
    assertThat(http.chunk("{\"ID\":7}")).isEmpty();
    assertThat(http.isOpen()).isTrue();
    assertThat(http.send("0\r\n\r\n")).isEmpty();

    assertThat(http.isOpen()).isFalse();
    assertThat(http.leases.received).isEmpty();
  }

  @Test
  void connectionClosesImmediatelyIfRejectedRequestWasFullyRead() {
    String head = "POST /v3/lease/keepalive HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\n\r\n";

    assertThat(http.send(head + "xyz")).startsWith("HTTP/1.1 400 ");

    assertThat(http.isOpen()).isFalse();
  }

  @Test
  void rejectedBodyIsDrainedOnlyUntilTimeLimit() {
    http.send(STREAM);
    http.chunk("xyz");
    http.advanceTime(Duration.ofSeconds(4));
    assertThat(http.isOpen()).isTrue();

    http.advanceTime(Duration.ofSeconds(1));

    assertThat(http.isOpen()).isFalse();
  }

  @Test
  void malformedChunkIsRejectedIfResponseHasNotStarted() {
    http.send(STREAM);
    assertThat(http.send("zz\r\n")).startsWith("HTTP/1.1 400 ");
    assertThat(http.leases.cancelled).isTrue();
  }

  @Test
  void malformedChunkClosesConnectionIfResponseHasStarted() {
    http.send(STREAM);
    assertThat(http.chunk("{\"ID\":7}")).startsWith("HTTP/1.1 200 OK");

    http.send("zz\r\n");

    assertThat(http.received()).isEmpty();
    assertThat(http.isOpen()).isFalse();
    assertThat(http.leases.cancelled).isTrue();
  }

  @Test
  void streamRespondsBeforeRequestBodyIsComplete() {
    http.send(STREAM);
    assertThat(http.chunk("{\"ID\":7}")).contains("\r\ntransfer-encoding: chunked\r\n", "\"7\"");
    assertThat(http.chunk("{\"ID\":8}")).doesNotContain("HTTP/1.1").contains("\"8\"");
    assertThat(http.send("0\r\n\r\n" + GET)).isEmpty();
    assertThat(http.leases.ended).isTrue();

    http.leases.keepAlives().onCompleted();

    assertThat(http.received()).startsWith("0\r\n\r\nHTTP/1.1 200 OK").endsWith("ok\n");
  }

  @Test
  void http10ConnectionClosesAtEndOfStream() {
    http.send("POST /v3/lease/keepalive HTTP/1.0\r\nContent-Length: 8\r\n");
    assertThat(http.send("Connection: keep-alive\r\n\r\n{\"ID\":7}"))
        .doesNotContain("chunked")
        .endsWith("\r\n\r\n{\"result\":{\"ID\":\"7\"}}\n");

    http.leases.keepAlives().onCompleted();

    assertThat(http.received()).isEmpty();
    assertThat(http.isOpen()).isFalse();
  }

  @Test
  void http10KeepAliveKeepsConnectionOpen() {
    String get = "GET /livez HTTP/1.0\r\nConnection: keep-alive\r\n\r\n";

    assertThat(http.send(get)).contains("\r\nconnection: keep-alive\r\n");
    assertThat(http.send(get)).startsWith("HTTP/1.1 200 OK");
  }

  @Test
  void shutdownClosesIdleConnectionImmediately() {
    http.send(GET);

    http.channel.pipeline().fireUserEventTriggered(new ClientPort.Drain());

    assertThat(http.isOpen()).isFalse();
  }

  @Test
  void shutdownClosesBusyConnectionAfterResponse() {
    http.send(HELD);
    http.channel.pipeline().fireUserEventTriggered(new ClientPort.Drain());
    assertThat(http.isOpen()).isTrue();

    http.reads.remove().run();

    assertThat(http.received()).startsWith("HTTP/1.1 200 OK").contains("\r\nconnection: close\r\n");
    assertThat(http.isOpen()).isFalse();
  }

  @Test
  void clientDisconnectCancelsCall() {
    http.send(STREAM);

    var _ = http.channel.close();

    assertThat(http.isOpen()).isFalse();
    assertThat(http.leases.cancelled).isTrue();
  }
}
