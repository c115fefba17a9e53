package dev.rowan.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.net.tls.Authority;
import dev.rowan.net.tls.TlsConfig;
import dev.rowan.net.tls.TlsContexts;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.X509Bundle;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class TlsPortTest {
  private static final URI HTTPS = URI.create("https://127.0.0.1:0");
  private static final List<String> PROTOCOLS = List.of("TLSv1.2", "TLSv1.3");
  private static final TlsConfig.Clients NO_CLIENT_AUTH =
      new TlsConfig.Clients(false, null, null, List.of());
  private static final Duration LONG = ClientPort.DETECTION_TIMEOUT;

  private final Authority authority = new Authority();
  @TempDir Path directory;
  private Path root;

  @BeforeEach
  void writeFiles() {
    root = authority.writeRoot(directory);
    Authority.write(directory, "server", authority.server());
  }

  @Test
  void grpcAndHttpAreServedOverTls() throws Exception {
    try (var tls = TlsContexts.open(config(NO_CLIENT_AUTH, PROTOCOLS));
        var port = new OpenPort(LONG, tls, List.of(), HTTPS)) {
      assertThat(range(port, null)).isNotNull();
      assertThat(port.callers).containsExactly("anybody");
      assertThat(http(port, HttpClient.Version.HTTP_1_1).statusCode()).isEqualTo(404);
      assertThat(port.port().urls().getFirst().getScheme()).isEqualTo("https");
    }
  }

  @Test
  void oneAddressServesBothTlsAndPlaintext() throws Exception {
    int free = Ports.free();
    URI plain = URI.create("http://127.0.0.1:" + free);
    URI secure = URI.create("https://127.0.0.1:" + free);
    try (var tls = TlsContexts.open(config(NO_CLIENT_AUTH, PROTOCOLS));
        var port = new OpenPort(LONG, tls, List.of(), plain, secure)) {
      assertThat(range(port, null)).isNotNull();
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", free).usePlaintext().build();
      assertThat(range(channel)).isNotNull();
      assertThat(port.callers).containsExactly("anybody", "none");
      assertThat(port.port().urls()).containsExactly(plain, secure);
    }
  }

  @Test
  void clientIsIdentifiedByCertificateAndRejectedWithoutOne() throws Exception {
    var clients = new TlsConfig.Clients(true, root, null, List.of());
    try (var tls = TlsContexts.open(config(clients, PROTOCOLS));
        var port = new OpenPort(LONG, tls, List.of(), HTTPS)) {
      assertThat(range(port, authority.client("alice"))).isNotNull();
      assertThat(port.callers).containsExactly("CN=alice");
      assertRejected(port, null);
      assertRejected(port, new Authority().client("mallory"));
      assertThat(port.callers).hasSize(1);
    }
  }

  @Test
  void certificateIsRejectedOnceAddedToRevocationList() throws Exception {
    X509Bundle alice = authority.client("alice");
    X509Bundle bob = authority.client("bob");
    Path list = Files.write(directory.resolve("crl"), authority.revocationList(bob));
    var clients = new TlsConfig.Clients(true, root, list, List.of());
    try (var tls = TlsContexts.open(config(clients, PROTOCOLS));
        var port = new OpenPort(LONG, tls, List.of(), HTTPS)) {
      assertThat(range(port, alice)).isNotNull();
      assertRejected(port, bob);

      Files.write(list, authority.revocationList(alice, bob));

      assertRejected(port, alice);
    }
  }

  /**
   * TLS session resumption doesn't check the certificate. Without an extra check, a client could
   * keep connecting for a day after its certificate has expired.
   */
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void sessionCannotBeResumedAfterClientCertificateExpires(String protocol) throws Exception {
    var clients = new TlsConfig.Clients(true, root, null, List.of());
    try (var tls = TlsContexts.open(config(clients, List.of(protocol)));
        var port = new OpenPort(LONG, tls, List.of(), HTTPS)) {
      Instant end = Instant.now().plusSeconds(4).truncatedTo(ChronoUnit.SECONDS);
      SSLContext client = authority.clientContext(authority.clientUntil("alice", end));
      assertThat(statusLine(port.tcpPort(), client)).startsWith("HTTP/1.1 404");

      await()
          .untilAsserted(() -> {
            Instant asked = Instant.now();
            Throwable rejection = catchThrowable(() -> statusLine(port.tcpPort(), client));
            if (rejection == null && asked.isAfter(end.plusMillis(10))) {
              throw new IllegalStateException("admitted at " + asked + ", after " + end);
            }
            assertThat(rejection).isInstanceOf(IOException.class);
          });

      assertThat(Instant.now()).isAfterOrEqualTo(end);
    }
  }

  private static String statusLine(int port, SSLContext client) throws IOException {
    try (SSLSocket socket =
        (SSLSocket)
            client.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(20_000);
      socket
          .getOutputStream()
          .write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      byte[] line = socket.getInputStream().readNBytes(12);
      if (line.length == 0) {
        throw new EOFException("closed without an answer");
      }
      return new String(line, StandardCharsets.US_ASCII);
    }
  }

  @Test
  void clientCertificateWithoutAllowedHostnameIsRejected() throws Exception {
    var clients = new TlsConfig.Clients(true, root, null, List.of("a.example", "b.example"));
    try (var tls = TlsContexts.open(config(clients, PROTOCOLS));
        var port = new OpenPort(LONG, tls, List.of(), HTTPS)) {
      assertThat(range(port, authority.client("alice", "b.example"))).isNotNull();
      assertRejected(port, authority.client("a.example"));
    }
  }

  @Test
  void rotatedCertificateAppliesOnlyToNewConnections() throws Exception {
    try (var tls = TlsContexts.open(config(NO_CLIENT_AUTH, PROTOCOLS));
        var port = new OpenPort(LONG, tls, List.of(), HTTPS)) {
      ManagedChannel before = channel(port, authority, null);
      assertThat(KVGrpc.newBlockingStub(before).range(RangeRequest.getDefaultInstance()))
          .isNotNull();
      var next = new Authority();
      Authority.write(directory, "server", next.server());

      assertThat(range(channel(port, next, null))).isNotNull();
      assertThatThrownBy(() -> range(channel(port, authority, null)))
          .extracting(e -> Status.fromThrowable(e).getCode())
          .isEqualTo(Status.Code.UNAVAILABLE);
      assertThat(range(before)).isNotNull();
    }
  }

  /** A port listens on additional addresses when --listen-metrics-urls is set. */
  @Test
  void additionalAddressesAlsoRequireClientCertificate() throws Exception {
    var clients = new TlsConfig.Clients(true, root, null, List.of());
    SSLContext nobody = authority.clientContext(null);
    int elsewhere;
    try (var tls = TlsContexts.open(config(clients, PROTOCOLS));
        var port = new OpenPort(LONG, tls, List.of(), HTTPS)) {
      elsewhere = port.serve(HTTPS).getPort();
      SSLContext alice = authority.clientContext(authority.client("alice"));
      assertThat(statusLine(elsewhere, alice)).startsWith("HTTP/1.1 404");
      assertThatThrownBy(() -> statusLine(elsewhere, nobody)).isInstanceOf(IOException.class);
    }
    assertThatThrownBy(() -> statusLine(elsewhere, nobody))
        .as("it ends with the port")
        .isInstanceOf(ConnectException.class);
  }

  @Test
  void tlsVersionBelowMinimumIsRejected() throws Exception {
    try (var tls = TlsContexts.open(config(NO_CLIENT_AUTH, List.of("TLSv1.3")));
        var port = new OpenPort(LONG, tls, List.of(), HTTPS)) {
      assertThat(range(port, null)).isNotNull();
      SSLContext context = authority.clientContext(null);
      try (SSLSocket socket =
          (SSLSocket)
              context
                  .getSocketFactory()
                  .createSocket(InetAddress.getLoopbackAddress(), port.tcpPort())) {
        socket.setEnabledProtocols(new String[] {"TLSv1.2"});
        assertThatThrownBy(socket::startHandshake).hasMessageContaining("protocol_version");
      }
    }
  }

  @Test
  void connectionWithStalledHandshakeIsClosed() throws Exception {
    // The timeout is long enough for the final client to complete its handshake, even on a busy
    // machine.
    var waits = Duration.ofSeconds(5);
    try (var tls = TlsContexts.open(config(NO_CLIENT_AUTH, PROTOCOLS));
        var port = new OpenPort(waits, tls, List.of(), HTTPS);
        var begun = connectAndSend(port, new byte[] {0x16, 3, 1, 2, 0, 1});
        var silent = connectAndSend(port, new byte[0]);
        var plain =
            connectAndSend(port, "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII))) {
      for (Socket socket : List.of(begun, silent, plain)) {
        assertThat(socket.getInputStream().readAllBytes())
            .as("nothing, or a TLS alert")
            .satisfiesAnyOf(
                bytes -> assertThat(bytes).isEmpty(),
                bytes -> assertThat(bytes).hasSize(7).startsWith(0x15));
      }
      var _ = range(port, null);
      assertThat(port.callers).containsExactly("anybody");
    }
  }

  private static Socket connectAndSend(OpenPort port, byte[] bytes) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), port.tcpPort());
    socket.setSoTimeout(20_000);
    socket.getOutputStream().write(bytes);
    return socket;
  }

  private TlsConfig config(TlsConfig.Clients clients, List<String> protocols) {
    return new TlsConfig(
        directory.resolve("server.pem"),
        directory.resolve("server.key"),
        null,
        clients,
        protocols,
        List.of());
  }

  private void assertRejected(OpenPort port, @Nullable X509Bundle client) {
    assertThatThrownBy(() -> range(port, client))
        .extracting(e -> Status.fromThrowable(e).getCode())
        .isEqualTo(Status.Code.UNAVAILABLE);
  }

  private RangeResponse range(OpenPort port, @Nullable X509Bundle client) throws Exception {
    return range(channel(port, authority, client));
  }

  private static ManagedChannel channel(
      OpenPort port, Authority trusted, @Nullable X509Bundle client) throws Exception {
    SslContextBuilder tls =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
            .trustManager(trusted.root().getCertificate());
    if (client != null) {
      tls.keyManager(client.getKeyPair().getPrivate(), client.getCertificatePath());
    }
    return NettyChannelBuilder.forAddress("127.0.0.1", port.tcpPort())
        .sslContext(tls.build())
        .build();
  }

  private static RangeResponse range(ManagedChannel channel) throws InterruptedException {
    try {
      return KVGrpc.newBlockingStub(channel)
          .withDeadlineAfter(20, TimeUnit.SECONDS)
          .range(RangeRequest.getDefaultInstance());
    } finally {
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    }
  }

  private HttpResponse<Void> http(OpenPort port, HttpClient.Version version) throws Exception {
    try (HttpClient client =
        HttpClient.newBuilder()
            .version(version)
            .sslContext(authority.clientContext(null))
            .build()) {
      return client.send(
          HttpRequest.newBuilder(port.port().urls().getFirst()).build(),
          HttpResponse.BodyHandlers.discarding());
    }
  }
}
