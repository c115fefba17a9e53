package dev.rowan.it.tls;

import static dev.rowan.it.tls.CertificateDraft.leaf;
import static dev.rowan.it.tls.Row.IN;
import static dev.rowan.it.tls.Row.OUT;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.it.Server;
import dev.rowan.pem.LenientCertificates;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Runs the test cases from {@link Chains}, {@link OwnFiles} and {@link Names} against a server.
 * Each test writes its results to {@code table.tsv}, next to the server's log.
 */
abstract class TlsTableContract {
  private static final Chains CHAINS = new Chains();
  static final byte[] REQUEST = "GET /version HTTP/1.0\r\n\r\n".getBytes(US_ASCII);

  /** The indexes into a test case's expected results, one for each kind of connection. */
  private static final int CLIENT = 0;

  private static final int CALLER = 1;
  private static final int DIALLED = 2;

  /**
   * The number of test cases from {@link Names#dialled} that are also run with the command-line
   * client. Each needs its own process.
   */
  private static final int COMMANDS = 3;

  /**
   * The command-line client runs only every n-th test case, because it verifies certificate chains
   * in the same way as a member does. A stride of 1 runs all cases.
   */
  private static final int STRIDE = Integer.getInteger("rowan.tls.stride", 8);

  private final boolean rowan;
  private final List<String> mismatches = new ArrayList<>();
  private final List<AutoCloseable> open = new ArrayList<>();
  private final int clientPort = Ports.free();
  private final int peerPort = Ports.free();
  final Path directory;
  final Path hosts;
  final Path trusted;
  private final Path certificate;
  private final Path key;

  TlsTableContract(boolean rowan) {
    this.rowan = rowan;
    directory = Server.newDirectory(rowan ? "tls-table-rowan" : "tls-table-etcd");
    hosts = directory.resolve("hosts");
    trusted = directory.resolve("ca.crt");
    certificate = directory.resolve("tls.crt");
    key = directory.resolve("tls.key");
  }

  /** Returns the command that starts the server, which resolves host names from {@link #hosts}. */
  abstract List<String> server();

  /**
   * Returns the command for a client that reads a key and resolves host names from {@link #hosts}.
   */
  abstract List<String> client(String url);

  /**
   * Starts a client connection to the URL in the cheapest available way, and returns immediately.
   */
  abstract AutoCloseable connect(String url) throws Exception;

  /** Returns a request that the peer port responds to. */
  abstract byte[] greeting();

  @BeforeEach
  void writeFiles() throws IOException {
    LenientCertificates.install();
    IssuedCertificate own = leaf().additionalNames("DNS:a.b.svc").signedBy(CHAINS.root);
    Files.writeString(hosts, Names.HOSTS);
    Files.writeString(trusted, CHAINS.trusted());
    Files.writeString(certificate, own.pem());
    Files.writeString(key, own.keyPem());
  }

  @AfterEach
  void assertNoMismatches() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
    assertThat(mismatches).isEmpty();
  }

  @Test
  void incomingConnectionsAreAcceptedOrRejectedAsExpected() throws Exception {
    ServerProcess server = start("", "--peer-skip-client-san-verification=false").awaitReady();
    awaitPort(clientPort, REQUEST);
    for (Row<IssuedCertificate> row : CHAINS.rows) {
      SSLContext context = row.input().context(directory);
      onBothPorts("chain", row, context, null);
    }
    assertThat(server.log()).contains(rowan ? trusted + "): it expired at" : "has expired");
    SSLContext usual = context(leaf());
    for (Row<String> row : Names.serverNames()) {
      onBothPorts("server_name", row, usual, row.input());
    }
    var old = new Row<>("TLS 1.2 with session tickets, by OpenSSL", "-tls1_2", IN);
    recordResult("protocol", old, "client port", CLIENT, openssl(clientPort, old.input()));
    recordResult("protocol", old, "member calls", CALLER, openssl(peerPort, old.input()));
    for (Row<CertificateDraft> row : Names.callers()) {
      recordResult(
          "address",
          row,
          "member calls",
          CALLER,
          call(context(row.input()), peerPort, greeting(), null));
    }
    for (Row<OwnFiles> row : OwnFiles.rows(CHAINS.root)) {
      replace(certificate, row.input().certificate());
      replace(key, row.input().key());
      recordResult(
          "own files", row, "client port", CLIENT, serves(clientPort, row.input().issued()));
      recordResult(
          "own files", row, "member calls", CALLER, serves(peerPort, row.input().issued()));
    }
  }

  @Test
  void onlyCertificatesWithAllowedHostnameAreAccepted() throws Exception {
    start(
            "",
            "--client-cert-allowed-hostname=" + Names.ALLOWED,
            "--peer-cert-allowed-hostname=" + Names.ALLOWED)
        .awaitReady();
    awaitPort(clientPort, REQUEST);
    for (Row<CertificateDraft> row : Names.allowed()) {
      onBothPorts("allowed hostname", row, context(row.input()), null);
    }
  }

  @Test
  void memberVerifiesCertificatesOfPeersItDials() throws Exception {
    List<Row<Names.Dialled>> named = Names.dialled();
    List<Listener> listeners = new ArrayList<>();
    List<Listener.Offer> offers = new ArrayList<>();
    var others = new StringBuilder(",absent=https://elsewhere.example:" + Ports.free());
    for (Row<Names.Dialled> row : named) {
      Listener listener = listen();
      offers.add(listener.offer(context(row.input().certificate())));
      others.append(",n" + offers.size() + "=" + listener.url(row.input().host()));
    }
    // The test uses many listeners because a member backs off before it redials the same peer.
    while (listeners.size() < 24) {
      listeners.add(listen());
      others.append(",c" + listeners.size() + "=" + listeners.getLast().url("127.0.0.1"));
    }
    // Use a long election timeout. Otherwise the member might abandon a slow handshake, which would
    // look like a rejected certificate.
    ServerProcess server = start(others.toString(), "--election-timeout=10000");
    for (int i = 0; i < named.size(); i++) {
      recordResult("host", named.get(i), "member dials", DIALLED, offers.get(i).awaitVerdict());
    }
    for (int first = 0; first < CHAINS.rows.size(); first += listeners.size()) {
      var rows = CHAINS.rows.stream().skip(first).limit(listeners.size()).toList();
      offers.clear();
      for (Row<IssuedCertificate> row : rows) {
        offers.add(listeners.get(offers.size()).offer(row.input().context(directory)));
      }
      for (int i = 0; i < rows.size(); i++) {
        recordResult("chain", rows.get(i), "member dials", DIALLED, offers.get(i).awaitVerdict());
      }
    }
    if (rowan) {
      assertThat(server.log()).contains("is not valid for etcd_1");
    }
    IssuedCertificate member = leaf().names("DNS:elsewhere.example").signedBy(CHAINS.root);
    var row = new Row<>("for a member's host, from another address", member, OUT, IN);
    awaitPort(peerPort, greeting());
    recordResult(
        "address",
        row,
        "member calls",
        CALLER,
        call(member.context(directory), peerPort, greeting(), null));
  }

  @Test
  void commandLineClientVerifiesServerCertificate() throws Exception {
    for (int i = 0; i < CHAINS.rows.size(); i += STRIDE) {
      Row<IssuedCertificate> row = CHAINS.rows.get(i);
      try (var listener = new Listener()) {
        var offer = listener.offer(row.input().context(directory));
        try (var _ = connect(listener.url("127.0.0.1"))) {
          recordResult("chain", row, "command", DIALLED, offer.awaitVerdict());
        }
      }
    }
    for (Row<Names.Dialled> row : Names.dialled().subList(0, COMMANDS)) {
      Listener listener = listen();
      var offer = listener.offer(context(row.input().certificate()));
      try (var _ = run(client(listener.url(row.input().host())))) {
        recordResult("host", row, "command", DIALLED, offer.awaitVerdict());
      }
    }
  }

  ServerProcess run(List<String> command) {
    return ServerProcess.start(command, directory.resolve("log"));
  }

  /**
   * Starts a member whose host names contain underscores. Its advertised peer URL and its entry in
   * --initial-cluster use different names for the same host.
   */
  private ServerProcess start(String others, String... flags) throws IOException {
    Files.createDirectories(directory.resolve("data"));
    List<String> command = new ArrayList<>(server());
    command.addAll(
        List.of(
            "--name=own",
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=https://127.0.0.1:" + clientPort,
            "--advertise-client-urls=https://etcd_1:" + clientPort,
            "--listen-peer-urls=https://127.0.0.1:" + peerPort,
            "--initial-advertise-peer-urls=https://project_etcd_1.project_default:" + peerPort,
            "--initial-cluster=own=https://etcd_1:" + peerPort + others,
            "--heartbeat-interval=100",
            "--election-timeout=500"));
    for (String side : List.of("--", "--peer-")) {
      command.add(side + "cert-file=" + certificate);
      command.add(side + "key-file=" + key);
      command.add(side + "trusted-ca-file=" + trusted);
      command.add(side + "client-cert-auth");
    }
    command.addAll(List.of(flags));
    var server = new Server("tls", run(command), clientPort, directory.resolve("data"));
    open.add(server);
    return server.process();
  }

  private Listener listen() throws IOException {
    var listener = new Listener();
    open.add(listener);
    return listener;
  }

  private SSLContext context(CertificateDraft draft) throws Exception {
    return draft.signedBy(CHAINS.root).context(directory);
  }

  private void awaitPort(int port, byte[] request) throws Exception {
    SSLContext context = context(leaf().additionalNames("DNS:a.b.svc"));
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .until(() -> call(context, port, request, null).equals(IN));
  }

  private void onBothPorts(String kind, Row<?> row, SSLContext context, @Nullable String name)
      throws IOException {
    recordResult(kind, row, "client port", CLIENT, call(context, clientPort, REQUEST, name));
    recordResult(kind, row, "member calls", CALLER, call(context, peerPort, greeting(), name));
  }

  /** Returns "in" (accepted) if the server responds to the request. */
  private static String call(SSLContext context, int port, byte[] request, @Nullable String name)
      throws IOException {
    try (SSLSocket socket = socket(context, port)) {
      if (name != null) {
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setServerNames(List.of(new SNIServerName(0, name.getBytes(US_ASCII)) {}));
        socket.setSSLParameters(parameters);
      }
      try {
        socket.getOutputStream().write(request);
        int first = socket.getInputStream().read();
        socket.getSession().invalidate();
        return first >= 0 ? IN : OUT;
      } catch (SocketTimeoutException e) {
        throw e;
      } catch (IOException e) {
        return OUT;
      }
    }
  }

  /**
   * Returns "in" (accepted) if the server presents the expected certificate with a chain of the
   * expected length.
   */
  private String serves(int port, IssuedCertificate expected) throws Exception {
    try (SSLSocket socket = socket(context(leaf()), port)) {
      var sent = socket.getSession().isValid() ? socket.getSession().getPeerCertificates() : null;
      return sent != null
              && sent.length == 1 + expected.chain().size()
              && expected
                  .certificate()
                  .getSerialNumber()
                  .hasValue(((X509Certificate) sent[0]).getSerialNumber())
          ? IN
          : OUT;
    }
  }

  /**
   * Returns "in" (accepted) if OpenSSL completes a handshake. OpenSSL is stricter than Java's
   * client.
   */
  private String openssl(int port, String flag) throws IOException {
    String line = "openssl s_client -connect \"$0\" -cert \"$1\" \"$2\" </dev/null";
    String pair = leaf().signedBy(CHAINS.root).write(directory).toString();
    return run(List.of("sh", "-c", line, "127.0.0.1:" + port, pair, flag)).awaitExit() == 0
        ? IN
        : OUT;
  }

  private static SSLSocket socket(SSLContext context, int port) throws IOException {
    var socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
    socket.setSoTimeout(30_000);
    socket.setTcpNoDelay(true);
    return socket;
  }

  private static void replace(Path file, String text) throws IOException {
    Path next = Files.writeString(file.resolveSibling("next"), text);
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  private void recordResult(String kind, Row<?> row, String where, int side, String result)
      throws IOException {
    String line = String.join("\t", kind, row.name(), where, result);
    Files.writeString(
        directory.resolve("table.tsv"),
        line + "\n",
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
    if (!result.equals(row.expected(rowan, side))) {
      mismatches.add(line + "\n");
    }
  }
}
