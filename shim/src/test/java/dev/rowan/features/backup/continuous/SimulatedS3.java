package dev.rowan.features.backup.continuous;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.ByteSource;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.rowan.features.backup.bucket.Bucket;
import dev.rowan.features.backup.bucket.BucketConfig;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An S3 server on the loopback interface, backed by a real directory. Tests can inject error
 * responses.
 */
final class SimulatedS3 implements AutoCloseable {
  /** A request, and whether the object that it names exists. Listings use the method LIST. */
  record Call(String method, String name, boolean exists, boolean conditional) {}

  record Refusal(int status, String code) {}

  volatile Function<Call, @Nullable Refusal> refusals = _ -> null;

  /**
   * The number of entries after which a listing is truncated without a continuation token, as in
   * old versions of Ceph.
   */
  volatile int truncatedAfter = Integer.MAX_VALUE;

  private final Path root;
  private final Bucket objects;
  private final HttpServer server;

  SimulatedS3(Path root) throws IOException {
    this.root = root;
    objects = new BucketConfig.Directory(root).open();
    objects.prepare();
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/backups", this::serve);
    server.start();
  }

  BucketConfig config() {
    return new BucketConfig.S3(
        "backups",
        "",
        URI.create("http://127.0.0.1:" + server.getAddress().getPort()),
        null,
        true,
        null);
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      var uri = new QueryStringDecoder(exchange.getRequestURI());
      String name = uri.path().replaceFirst("^/backups/?", "");
      String method = name.isEmpty() ? "LIST" : exchange.getRequestMethod();
      boolean exists = Files.isRegularFile(root.resolve(name));
      boolean conditional = exchange.getRequestHeaders().containsKey("If-None-Match");
      Refusal refusal = refusals.apply(new Call(method, name, exists, conditional));
      if (refusal != null) {
        refuse(exchange, refusal);
      } else if (method.equals("LIST")) {
        list(exchange, uri.parameters());
      } else if (method.equals("GET") && !exists) {
        refuse(exchange, new Refusal(404, "NoSuchKey"));
      } else if (method.equals("GET")) {
        respond(exchange, 200, Files.readAllBytes(root.resolve(name)));
      } else if (method.equals("DELETE")) {
        objects.delete(name);
        respond(exchange, 204, new byte[0]);
      } else if (exists && conditional) {
        refuse(exchange, new Refusal(412, "PreconditionFailed"));
      } else {
        objects.put(name, ByteSource.wrap(body));
        respond(exchange, 200, new byte[0]);
      }
    }
  }

  private void list(HttpExchange exchange, Map<String, List<String>> query) throws IOException {
    if (query.containsKey("uploads")) {
      respond(exchange, 200, "<ListMultipartUploadsResult/>".getBytes(UTF_8));
      return;
    }
    String prefix = query.getOrDefault("prefix", List.of("")).getFirst();
    List<Bucket.Entry> entries = objects.list(prefix);
    String listed =
        entries.stream()
            .limit(truncatedAfter)
            .map(entry ->
                entry.name().endsWith("/")
                    ? "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>"
                        .formatted(prefix + entry.name())
                    : "<Contents><Key>%s</Key><Size>%s</Size></Contents>"
                        .formatted(prefix + entry.name(), entry.bytes()))
            .collect(Collectors.joining());
    respond(
        exchange,
        200,
        "<ListBucketResult><Name>backups</Name>%s<IsTruncated>%b</IsTruncated></ListBucketResult>"
            .formatted(listed, entries.size() > truncatedAfter)
            .getBytes(UTF_8));
  }

  private static void refuse(HttpExchange exchange, Refusal refusal) throws IOException {
    respond(
        exchange,
        refusal.status,
        ("<Error><Code>" + refusal.code + "</Code></Error>").getBytes(UTF_8));
  }

  private static void respond(HttpExchange exchange, int status, byte[] body) throws IOException {
    exchange.getResponseHeaders().set("Connection", "close");
    exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    exchange.getResponseBody().write(body);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
