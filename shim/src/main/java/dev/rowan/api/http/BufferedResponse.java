package dev.rowan.api.http;

import com.google.protobuf.ByteString;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;

/**
 * A complete HTTP response.
 *
 * @param headers the response headers, except for the content length, the date and the headers that
 *     {@link HttpOrigins} adds
 */
record BufferedResponse(HttpResponseStatus status, List<Header> headers, ByteString body) {
  private static final Header TEXT = new Header("Content-Type", "text/plain; charset=utf-8");
  private static final Header NO_SNIFFING = new Header("X-Content-Type-Options", "nosniff");

  record Header(String name, String value) {}

  BufferedResponse {
    headers = List.copyOf(headers);
  }

  static BufferedResponse empty(HttpResponseStatus status) {
    return new BufferedResponse(status, List.of(), ByteString.EMPTY);
  }

  static BufferedResponse of(HttpResponseStatus status, String type, String body) {
    return new BufferedResponse(
        status, List.of(new Header("Content-Type", type)), ByteString.copyFromUtf8(body));
  }

  /**
   * Creates a plain-text response that browsers must not interpret as another content type. etcd
   * sends the same headers.
   */
  static BufferedResponse plain(HttpResponseStatus status, String body) {
    return new BufferedResponse(status, List.of(TEXT, NO_SNIFFING), ByteString.copyFromUtf8(body));
  }

  /** Creates a plain-text response that describes an error. */
  static BufferedResponse error(HttpResponseStatus status, String text) {
    return plain(status, text + "\n");
  }

  static BufferedResponse notFound() {
    return error(HttpResponseStatus.NOT_FOUND, "404 page not found");
  }

  static BufferedResponse methodNotAllowed() {
    return error(HttpResponseStatus.METHOD_NOT_ALLOWED, "Method Not Allowed").with("Allow", "GET");
  }

  /** Returns a copy of this response with an additional header. */
  BufferedResponse with(String name, String value) {
    var more = new ArrayList<>(headers);
    more.add(new Header(name, value));
    return new BufferedResponse(status, more, body);
  }
}
