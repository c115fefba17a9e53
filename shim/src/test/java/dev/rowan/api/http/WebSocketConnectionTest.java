package dev.rowan.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.etcd.StartException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests gateway calls over a WebSocket at the frame level (H-6). */
class WebSocketConnectionTest {
  private static final int FINAL = 0x80;
  private static final int CONTINUATION = 0;
  private static final int TEXT = 1;
  private static final int CLOSE = 8;
  private static final int PING = 9;
  private static final int PONG = 10;

  /** A close frame with status code 1000 (normal closure). */
  private static final String CLOSED = fromServer(CLOSE, "\u0003\u00e8Bye");

  private EmbeddedHttp http;

  @BeforeEach
  void open() throws StartException {
    http = new EmbeddedHttp();
  }

  @AfterEach
  void close() {
    http.close();
  }

  private String upgrade(String path, int version) {
    return http.send(
        "GET "
            + path
            + " HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: "
            + version
            + "\r\n\r\n");
  }

  /** Builds a client frame with an all-zero masking key. */
  private static String frame(int type, String text) {
    return (char) type + "" + (char) (0x80 | text.length()) + "\0\0\0\0" + text;
  }

  private static String fromServer(int type, String text) {
    return (char) (FINAL | type) + "" + (char) text.length() + text;
  }

  @Test
  void eachRequestMessageGetsOneResponseMessage() {
    assertThat(upgrade("/v3/lease/keepalive", 13)).startsWith("HTTP/1.1 101 ");

    assertThat(http.send(frame(FINAL | TEXT, "{\"ID\":7}")))
        .isEqualTo(fromServer(TEXT, "{\"result\":{\"ID\":\"7\"}}"));
    assertThat(http.send(frame(TEXT, "{\"ID\":") + frame(FINAL | CONTINUATION, "8}")))
        .isEqualTo(fromServer(TEXT, "{\"result\":{\"ID\":\"8\"}}"));
  }

  @Test
  void pingsAreAnsweredAndPongsIgnored() {
    upgrade("/v3/lease/keepalive", 13);

    assertThat(http.send(frame(FINAL | PONG, "x") + frame(FINAL | PING, "y")))
        .isEqualTo(fromServer(PONG, "y"));
    assertThat(http.send(frame(FINAL | TEXT, "{\"ID\":7}"))).contains("\"7\"");
  }

  @Test
  void closeFrameFromClientCancelsCall() {
    upgrade("/v3/lease/keepalive", 13);

    assertThat(http.send(frame(FINAL | CLOSE, ""))).isEqualTo(CLOSED);

    assertThat(http.isOpen()).isFalse();
    assertThat(http.leases.cancelled).isTrue();
  }

  @Test
  void clientDisconnectCancelsCall() {
    upgrade("/v3/lease/keepalive", 13);

    var _ = http.channel.close();

    assertThat(http.isOpen()).isFalse();
    assertThat(http.leases.cancelled).isTrue();
  }

  @Test
  void webSocketClosesWhenCallCompletes() {
    upgrade("/v3/lease/grant", 13);
    assertThat(http.send(frame(FINAL | TEXT, "{\"ID\":7}"))).isEmpty();

    http.leases.grant(7);

    assertThat(http.received()).isEqualTo(fromServer(TEXT, "{\"ID\":\"7\"}") + CLOSED);
    assertThat(http.isOpen()).isFalse();
  }

  @Test
  void unsupportedVersionIsRejectedAndConnectionStaysOpen() {
    assertThat(upgrade("/v3/lease/keepalive", 99))
        .startsWith("HTTP/1.1 400 ")
        .contains("Sec-WebSocket-Version: 13");
    assertThat(upgrade("/v3/lease/keepalive", 13)).startsWith("HTTP/1.1 101 ");
  }
}
