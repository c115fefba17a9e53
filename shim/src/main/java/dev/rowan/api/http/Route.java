package dev.rowan.api.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Describes how to serve a request, based only on the request head.
 *
 * @param allowedOrigin the value for the response's Access-Control-Allow-Origin header, or null
 * @param streamingBody whether the body is a stream and therefore has no time limit
 * @param exchange starts serving the request
 */
record Route(
    @Nullable String allowedOrigin, boolean streamingBody, Function<Responder, Exchange> exchange) {
  private static final String BETA = "/v3beta/";

  /** Matches the scheme and host of an absolute URL, which proxies may send instead of a path. */
  private static final Pattern ABSOLUTE = Pattern.compile("^https?://[^/?]*/?");

  static Route of(Site site, HttpRequest head, ChannelHandlerContext ctx) {
    HttpHeaders headers = head.headers();
    String path;
    Map<String, List<String>> query;
    try {
      var uri = new QueryStringDecoder(ABSOLUTE.matcher(head.uri()).replaceFirst("/"));
      path = uri.path();
      query = parameters(uri);
    } catch (IllegalArgumentException e) {
      return malformed("400 Bad Request");
    }
    if (!headers.contains(HttpHeaderNames.HOST)
        && !head.protocolVersion().equals(HttpVersion.HTTP_1_0)) {
      return malformed("400 Bad Request: no Host header");
    }
    BrowserSession browser = site.browser();
    String admitted = browser == null ? path : browser.admit(path, headers);
    return admitted == null
        ? fixed(Objects.requireNonNull(browser).answer(query), null)
        : of(site, head, admitted, query, ctx);
  }

  private static Route of(
      Site site,
      HttpRequest head,
      String requestedPath,
      Map<String, List<String>> query,
      ChannelHandlerContext ctx) {
    HttpHeaders headers = head.headers();
    String path = requestedPath;
    if (path.startsWith(BETA)) {
      path = Gateway.PREFIX + path.substring(BETA.length());
    }
    HttpOrigins access = site.access();
    BufferedResponse rejection =
        access.rejection(head, path, tls(ctx), ctx.channel().localAddress());
    if (rejection != null) {
      return fixed(rejection, null);
    }
    String allowedOrigin = access.allowedOrigin(headers);
    if (head.method().equals(HttpMethod.OPTIONS)) {
      return fixed(BufferedResponse.empty(HttpResponseStatus.OK), allowedOrigin);
    }
    Gateway gateway = site.gateway();
    if (gateway != null && path.startsWith(Gateway.PREFIX)) {
      return gateway(gateway, head, path, allowedOrigin, ctx);
    }
    Console console = site.console();
    if (console != null && Console.serves(path)) {
      return fixed(console.answer(head.method(), path, headers), allowedOrigin);
    }
    Page page = site.page(head.method().name(), path);
    return new Route(allowedOrigin, false, responder -> new PageExchange(page, query, responder));
  }

  private static Map<String, List<String>> parameters(QueryStringDecoder uri) {
    try {
      return uri.parameters();
    } catch (IllegalArgumentException e) {
      return Map.of();
    }
  }

  private static @Nullable SSLSession tls(ChannelHandlerContext ctx) {
    SslHandler handler = ctx.pipeline().get(SslHandler.class);
    return handler == null ? null : handler.engine().getSession();
  }

  /**
   * Returns a route that rejects the request and closes the connection, because the client's next
   * request may be malformed too.
   */
  private static Route malformed(String text) {
    BufferedResponse answer = BufferedResponse.error(HttpResponseStatus.BAD_REQUEST, text);
    return fixed(answer.with("Connection", "close"), null);
  }

  private static Route fixed(BufferedResponse answer, @Nullable String allowedOrigin) {
    return new Route(allowedOrigin, false, responder -> PageExchange.of(answer, responder));
  }

  private static Route gateway(
      Gateway gateway,
      HttpRequest head,
      String path,
      @Nullable String allowedOrigin,
      ChannelHandlerContext ctx) {
    if (asksForWebSocket(head.headers())) {
      return new Route(
          allowedOrigin,
          false,
          responder -> new WebSocketUpgrade(gateway, head, path, ctx, responder));
    }
    return new Route(
        allowedOrigin,
        gateway.isClientStreaming(path),
        responder -> gateway.exchange(head.method().name(), path, head.headers(), responder));
  }

  private static boolean asksForWebSocket(HttpHeaders headers) {
    return headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)
        && headers.containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true);
  }
}
