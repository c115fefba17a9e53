package dev.rowan.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Browser;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/**
 * Tests whether a page from another origin can access the store through the browser of a console
 * user.
 */
@Suite.Clients
class OtherSiteIT {
  /** A delete request that browsers send without a CORS preflight. */
  private static final String DELETE =
      """
      return fetch('http://' + arguments[0] + '/v3/kv/deleterange',
          {method: 'POST', mode: 'no-cors', body: '{"key":"YQ=="}'}).then(answer => answer.type)
      """;

  /** A read over a WebSocket, to which browsers don't apply CORS. */
  private static final String READ =
      """
      return new Promise(done => {
        const socket = new WebSocket('ws://' + arguments[0] + '/v3/kv/range');
        socket.onopen = () => socket.send('{"key":"YQ=="}');
        socket.onmessage = message => done(atob(JSON.parse(message.data).kvs[0].value));
        socket.onerror = () => done('refused');
      })
      """;

  @Test
  void onlySameOriginAndAllowedOriginsCanAccessStore() throws IOException {
    HttpServer site = site();
    String listed = "http://localhost:" + site.getAddress().getPort();
    String other = "http://127.0.0.1:" + site.getAddress().getPort();
    try (Browser browser = Browser.open();
        Server server = Embedded.overSqlite("--enable-console", "--cors=" + listed);
        Client client = server.client()) {
      String address = "127.0.0.1:" + server.port();
      var key = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
      new SampleObjects(client).put("a", "secret");

      browser.load(other);
      assertThat(browser.run(READ, address).getAsString()).isEqualTo("refused");
      assertThat(browser.run(DELETE, address).getAsString()).isEqualTo("opaque");
      assertThat(client.kv().range(key).getCount()).isOne();

      browser.load("http://" + address + "/version");
      assertThat(browser.run(READ, address).getAsString()).isEqualTo("secret");

      browser.load(listed);
      assertThat(browser.run(READ, address).getAsString()).isEqualTo("secret");
      assertThat(browser.run(DELETE, address).getAsString()).isEqualTo("opaque");
      assertThat(client.kv().range(key).getCount()).isZero();
    } finally {
      site.stop(0);
    }
  }

  private static HttpServer site() throws IOException {
    byte[] page = "<!doctype html><title>Another site</title>".getBytes(StandardCharsets.UTF_8);
    var site = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    site.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "text/html");
            exchange.sendResponseHeaders(200, page.length);
            exchange.getResponseBody().write(page);
          }
        });
    site.start();
    return site;
  }
}
