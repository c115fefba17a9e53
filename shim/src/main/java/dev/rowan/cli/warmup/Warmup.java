package dev.rowan.cli.warmup;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.HeapCare;
import dev.rowan.cli.Invocation;
import dev.rowan.cli.Main;
import dev.rowan.cli.Signals;
import dev.rowan.server.Server;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.config.UsageException;
import dev.rowan.telemetry.logging.InitialLogging;
import dev.rowan.telemetry.logging.Logging;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Trains the JVM's class cache, which makes later starts faster: runs a server on a temporary
 * store, or a quorum of three members, under a client's load. The launcher runs this once after a
 * build, before the first start of such a server.
 *
 * <p>The client is a separate process. In the server's process it would distort the profiles of
 * classes that both use, and fill the cache with its own.
 */
public final class Warmup {
  private static final long DEADLINE_SECONDS = 120;
  private static final int MEMBERS = 3;

  /** Without TLS, then with TLS. */
  private static final String CLIENT_URLS =
      "--listen-client-urls=http://127.0.0.1:0,https://127.0.0.1:0";

  /** Each client creates, reads, changes and deletes this many objects. */
  private record Load(int clients, int objects) {}

  /** Many concurrent clients cause large batches. */
  private static final Load ALONE = new Load(64, 15);

  /** Appends dominate the cost of a put in a quorum. Few clients cause many small appends. */
  private static final Load QUORUM = new Load(6, 200);

  private Warmup() {}

  /** Takes one argument: {@code alone} or {@code quorum}. */
  public static void main(String[] args) throws Exception {
    Path directory = Files.createTempDirectory("rowan-warmup");
    try {
      InitialLogging.claim();
      HeapCare.start();
      commandLine();
      switch (args[0]) {
        case "alone" -> alone(directory);
        case "quorum" -> quorum(directory);
        default -> throw new IllegalArgumentException(args[0]);
      }
    } finally {
      delete(directory);
    }
    System.exit(0);
  }

  /**
   * Runs command lines that end at once, including wrong ones. The cache omits classes that were
   * loaded but not linked, and all classes that refer to them.
   */
  private static void commandLine() throws InterruptedException {
    var nowhere = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
    for (String argument : List.of("--version", "--help", "--unknown", "--name", "argument")) {
      var _ = Main.run(List.of(argument), Map.of(), nowhere, nowhere);
    }
    // Main does this while it serves. Here a signal ends the process.
    Signals.handle(List.of("TERM", "INT"), number -> Runtime.getRuntime().halt(number));
  }

  private static void alone(Path directory) throws Exception {
    ServerConfig config =
        config(
            "--data-dir=" + directory.resolve("data"),
            CLIENT_URLS,
            "--auto-tls",
            "--unsafe-no-fsync");
    Logging.configure(config.log());
    try (Server server = Server.start(config)) {
      load(ALONE, List.of(server));
      handshakes(server, config);
    }
  }

  private static void quorum(Path directory) throws Exception {
    List<String> peers = new ArrayList<>();
    for (int port : freePorts(MEMBERS)) {
      peers.add("http://127.0.0.1:" + port);
    }
    String cluster =
        IntStream.range(0, MEMBERS)
            .mapToObj(i -> "m" + i + "=" + peers.get(i))
            .collect(Collectors.joining(","));
    List<Server> servers = new ArrayList<>();
    List<ServerConfig> configs = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Server>> starting = new ArrayList<>();
      for (int i = 0; i < MEMBERS; i++) {
        ServerConfig config =
            config(
                "--name=m" + i,
                "--data-dir=" + directory.resolve("m" + i),
                CLIENT_URLS,
                "--auto-tls",
                "--listen-peer-urls=" + peers.get(i),
                "--initial-cluster=" + cluster);
        if (i == 0) {
          Logging.configure(config.log());
        }
        configs.add(config);
        starting.add(threads.submit(() -> Server.start(config)));
      }
      for (Future<Server> started : starting) {
        servers.add(started.get());
      }
      load(QUORUM, servers);
      handshakes(servers.getFirst(), configs.getFirst());
    } finally {
      servers.forEach(Server::close);
    }
  }

  private static int[] freePorts(int number) throws IOException {
    int[] ports = new int[number];
    List<ServerSocket> open = new ArrayList<>();
    for (int i = 0; i < number; i++) {
      ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
      open.add(socket);
      ports[i] = socket.getLocalPort();
    }
    for (ServerSocket socket : open) {
      socket.close();
    }
    return ports;
  }

  private static ServerConfig config(String... options) throws UsageException {
    if (!(CommandLine.parse(List.of(options), Map.of(), false) instanceof Invocation.Serve serve)) {
      throw new IllegalStateException("the options do not start a server");
    }
    return serve.config();
  }

  private static void load(Load what, List<Server> servers)
      throws IOException, InterruptedException {
    List<String> arguments =
        new ArrayList<>(
            List.of(Integer.toString(what.clients()), Integer.toString(what.objects())));
    servers.forEach(server -> arguments.add(server.clientUrls().getFirst().getAuthority()));
    run(WarmupLoad.class, arguments.toArray(String[]::new));
  }

  private static void handshakes(Server server, ServerConfig config)
      throws IOException, InterruptedException {
    URI secured = server.clientUrls().getLast();
    Path certificate = Objects.requireNonNull(config.tls()).certFile();
    run(WarmupCalls.class, secured.getAuthority(), certificate.toString());
  }

  private static void run(Class<?> client, String... arguments)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                client.getName()));
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).inheritIO().start();
    if (!process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
      process.destroyForcibly();
      throw new IllegalStateException("the load failed");
    }
  }

  private static void delete(Path directory) throws IOException {
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(path);
      }
    }
  }
}
