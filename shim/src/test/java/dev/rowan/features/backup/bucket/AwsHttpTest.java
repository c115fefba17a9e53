package dev.rowan.features.backup.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.net.tls.Authority;
import dev.rowan.pem.PemFiles;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

final class AwsHttpTest {
  private final Authority authority = new Authority();

  @TempDir Path directory;

  @Test
  void uploadOverTlsTimesOutIfTheServerStopsReading() throws Exception {
    var sockets = authority.clientContext(authority.server()).getServerSocketFactory();
    try (ServerSocket server = sockets.createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        S3Client client = client(server.getLocalPort(), Map.of())) {
      server.setSoTimeout(30_000);
      RequestBody body = RequestBody.fromBytes(new byte[16 << 20]);

      var upload =
          CompletableFuture.runAsync(
              () -> client.putObject(each -> each.bucket("b").key("k"), body));

      try (Socket accepted = server.accept()) {
        assertThat(accepted.getInputStream().readNBytes(3)).asString().isEqualTo("PUT");
        assertThat(upload)
            .failsWithin(Duration.ofSeconds(30))
            .withThrowableThat()
            .withCauseInstanceOf(ApiCallAttemptTimeoutException.class);
      }
    }
  }

  /** The test's socket plays the proxy, and then the bucket at the other end of the tunnel. */
  @Test
  void proxysPasswordReachesTheProxyButNotTheBucket() throws Exception {
    var tls = authority.clientContext(authority.server()).getSocketFactory();
    try (var proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        S3Client client =
            client(
                1, Map.of("HTTPS_PROXY", "http://user:p%40ss@127.0.0.1:" + proxy.getLocalPort()))) {
      proxy.setSoTimeout(30_000);
      var _ =
          CompletableFuture.runAsync(() ->
              client.putObject(each -> each.bucket("b").key("k"), RequestBody.fromString("v")));

      try (Socket first = proxy.accept()) {
        assertThat(readHead(first)).startsWith("CONNECT 127.0.0.1:1 ");
        reply(first, "407 Login\r\nProxy-Authenticate: Basic realm=\"a\"\r\nConnection: close");
      }
      try (Socket tunnel = proxy.accept()) {
        assertThat(readHead(tunnel))
            .containsIgnoringCase(
                "Proxy-Authorization: Basic "
                    + Base64.getEncoder().encodeToString("user:p@ss".getBytes(UTF_8)));
        reply(tunnel, "200 OK");
        try (Socket bucket = tls.createSocket(tunnel, InputStream.nullInputStream(), true)) {
          assertThat(readHead(bucket)).startsWith("PUT /b/k").doesNotContainIgnoringCase("Proxy-");
        }
      }
    }
  }

  private static String readHead(Socket socket) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = socket.getInputStream().read();
      assertThat(next).as("the byte after %s", head).isNotNegative();
      head.append((char) next);
    }
    return head.toString();
  }

  private static void reply(Socket socket, String head) throws IOException {
    socket.getOutputStream().write(("HTTP/1.1 " + head + "\r\n\r\n").getBytes(UTF_8));
  }

  private S3Client client(int port, Map<String, String> env) throws Exception {
    return S3Client.builder()
        .region(Region.US_EAST_1)
        .endpointOverride(URI.create("https://127.0.0.1:" + port))
        .credentialsProvider(AnonymousCredentialsProvider.create())
        .httpClientBuilder(
            new AwsHttp.Builder(
                PemFiles.trustManager(authority.writeRoot(directory)), new Proxies(env)))
        .overrideConfiguration(each ->
            each.apiCallAttemptTimeout(Duration.ofSeconds(8))
                .retryStrategy(AwsRetryStrategy.doNotRetry()))
        .build();
  }
}
