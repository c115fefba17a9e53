package dev.rowan.it.http;

import static dev.rowan.it.http.KvHttpCases.b64;
import static dev.rowan.it.http.KvHttpCases.key;
import static dev.rowan.it.http.KvHttpCases.keyValue;

import com.google.gson.JsonParser;
import java.net.URI;
import java.net.http.WebSocket;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Cases for streaming calls over HTTP (H-5, H-6). */
final class StreamHttpCases {
  private static final int REFUSALS_MAX = 20;
  private static final int ANSWER_MAX_SECONDS = 20;

  private StreamHttpCases() {}

  static List<HttpCase> cases() {
    return List.of(
        new HttpCase(
            "H-6 watches from a past revision and from the current revision",
            StreamHttpCases::watch),
        new HttpCase("H-6 a request body may contain several messages", StreamHttpCases::several),
        new HttpCase("H-6 lease keepalives are streamed", StreamHttpCases::keepAlives),
        new HttpCase("H-6 a watch works over a WebSocket", StreamHttpCases::webSocket));
  }

  private static String create(String key, String more) {
    return "{\"create_request\":{\"key\":\"" + b64(key) + "\"" + more + "}}";
  }

  private static void watch(HttpSide s) {
    String answer = s.post("/v3/kv/put", keyValue("w", "1"));
    long revision =
        JsonParser.parseString(answer)
            .getAsJsonObject()
            .getAsJsonObject("header")
            .get("revision")
            .getAsLong();
    s.post("/v3/kv/put", keyValue("w", "2"));
    s.post("/v3/kv/deleterange", key("w"));
    String from = ",\"start_revision\":\"" + revision + "\"";
    s.stream("/v3/watch", create("w", from), 2);
    s.stream("/v3/watch", create("w", from + ",\"prev_kv\":true,\"watch_id\":\"7\""), 2);
    s.stream("/v3/watch", create("w", from + ",\"filters\":[\"NOPUT\"]"), 2);
    s.stream("/v3/watch", create("w", from + ",\"filters\":[1]"), 2);
    s.stream("/v3beta/watch", create("w", ""), 1);
    s.stream("/v3/watch", create("w", ",\"range_end\":\"" + b64("a") + "\""), 1);
  }

  private static void several(HttpSide s) {
    String second = create("x", ",\"watch_id\":9");
    s.stream("/v3/watch", create("w", "") + second + "\n{\"cancel_request\":{\"watch_id\":9}}", 3);
  }

  private static void keepAlives(HttpSide s) {
    String granted = s.post("/v3/lease/grant", "{\"TTL\":500}");
    s.transcript().removeLast();
    String leaseId = JsonParser.parseString(granted).getAsJsonObject().get("ID").getAsString();
    s.maskLease(leaseId);
    s.stream("/v3/lease/keepalive", "{\"ID\":\"" + leaseId + "\"}", 2);
    s.stream("/v3/lease/keepalive", "{\"ID\":\"" + leaseId + "\"}{\"ID\":\"12345\"}", 3);
    s.stream("/v3/lease/keepalive", "", 1);
    s.post("/v3/lease/revoke", "{\"ID\":\"" + leaseId + "\"}");
  }

  private static void webSocket(HttpSide s) {
    var lines = new Lines();
    URI http = s.uri("/v3/watch");
    URI uri = URI.create("ws" + http.toString().substring("http".length()));
    WebSocket socket =
        HttpSide.await(
            s.client().newWebSocketBuilder().subprotocols("Bearer", "x").buildAsync(uri, lines));
    s.recordStep("protocol", socket.getSubprotocol());
    HttpSide.await(socket.sendText(create("ws", ""), true));
    s.recordStep("created", s.masked(lines.next()));
    s.post("/v3/kv/put", keyValue("ws", "1"));
    s.recordStep("event", s.masked(lines.next()));
    HttpSide.await(socket.sendText("{\"cancel_request\":{}}", true));
    s.recordStep("cancelled", s.masked(lines.next()));
    socket.abort();

    s.recordStep("nothing", s.masked(rejection(s, uri.resolve("/v3/nothing"))));
  }

  /**
   * Opens a WebSocket to an unknown path, and returns the server's message. Retries against etcd,
   * which occasionally closes the socket without sending anything.
   */
  private static String rejection(HttpSide s, URI uri) {
    String answer = "null";
    int attempts = s.isEtcd() ? REFUSALS_MAX : 1;
    for (int i = 0; i < attempts && answer.equals("null"); i++) {
      var lines = new Lines();
      WebSocket socket = HttpSide.await(s.client().newWebSocketBuilder().buildAsync(uri, lines));
      answer = lines.next(s.isEtcd() ? 1 : ANSWER_MAX_SECONDS);
      socket.abort();
    }
    return answer;
  }

  /** Collects the text messages received on a WebSocket. */
  private static final class Lines implements WebSocket.Listener {
    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final StringBuilder text = new StringBuilder();

    @Override
    public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence data, boolean last) {
      text.append(data);
      if (last) {
        lines.add(text.toString());
        text.setLength(0);
      }
      socket.request(1);
      return null;
    }

    String next() {
      return next(ANSWER_MAX_SECONDS);
    }

    /** Returns the next message, or "null" if none arrives within the timeout. */
    String next(int seconds) {
      return HttpSide.await(
          CompletableFuture.supplyAsync(() -> {
            try {
              return String.valueOf(lines.poll(seconds, TimeUnit.SECONDS));
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
              throw new IllegalStateException(e);
            }
          }));
    }
  }
}
