package dev.rowan.cli.warmup;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.GcTrigger;
import dev.rowan.cli.Invocation;
import dev.rowan.cli.Main;
import dev.rowan.cli.Signals;
import dev.rowan.net.tls.SelfSignedCertificate.KeyType;
import dev.rowan.server.Server;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.config.UsageException;
import dev.rowan.telemetry.logging.InitialLogging;
import dev.rowan.telemetry.logging.Logging;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Performs the training run that builds the JVM's class cache. The cache speeds up startup and the
 * first minute of operation. The launcher runs this class once after a build.
 *
 * <p>The run starts a single server or a three-member quorum on a temporary store, and simulates a
 * restart in a cluster: the store is loaded, and then clients with certificates connect, list,
 * watch and write.
 *
 * <p>The client runs in a separate process. Otherwise it would distort the JIT profiles of the
 * classes that it shares with the server, and fill the cache with its own classes.
 */
public final class Warmup {
  /** The time limit of a run. An idle machine needs less than a minute. */
  private static final long DEADLINE_MINUTES = 10;

  private static final int MEMBERS = 3;

  /** One listener without TLS, followed by one with TLS. */
  private static final String CLIENT_URLS =
      "--listen-client-urls=http://127.0.0.1:%s,https://127.0.0.1:%s";

  /**
   * A workload: the number of clients, and the number of objects that each creates, reads and
   * updates.
   */
  private record Load(int clients, int objects) {}

  /** The workload for a single server, where many concurrent clients produce large batches. */
  private static final Load ALONE = new Load(32, 30);

  /**
   * The workload for a quorum. It uses few clients so that there are many small appends, because
   * appends dominate the cost of a put in a quorum.
   */
  private static final Load QUORUM = new Load(6, 80);

  private Warmup() {}

  /**
   * Performs the training run for the JVM's class cache. The only argument is {@code alone} or
   * {@code quorum}. If the run fails or stalls, the process exits although servers may still be
   * running, so that the launcher can retry.
   */
  public static void main(String[] args) {
    var training =
        new FutureTask<Void>(() -> {
          train(args[0]);
          return null;
        });
    Thread.ofPlatform().name("rowan-warmup").start(training);
    try {
      training.get(DEADLINE_MINUTES, TimeUnit.MINUTES);
    } catch (ExecutionException | InterruptedException | TimeoutException e) {
      e.printStackTrace();
      ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
      System.exit(1);
    }
    System.exit(0);
  }

  private static void train(String kind) throws Exception {
    Path directory = Files.createTempDirectory("rowan-warmup");
    try (Closeable _ = () -> delete(directory)) {
      InitialLogging.claim();
      GcTrigger.start();
      commandLine();
      var certificates = new WarmupCertificates(directory.resolve("tls"));
      certificates.generate();
      switch (kind) {
        case "alone" -> train(alone(directory, certificates), ALONE, certificates);
        case "quorum" -> train(quorum(directory, certificates), QUORUM, certificates);
        default -> throw new IllegalArgumentException(kind);
      }
    }
  }

  /**
   * Runs commands that exit immediately, including invalid ones, so that their classes are linked.
   * The JVM's class cache omits any class that was loaded but not linked, along with all classes
   * that refer to it.
   */
  private static void commandLine() throws InterruptedException {
    var discard = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
    for (String argument : List.of("--version", "--help", "--unknown", "--name", "argument")) {
      var _ = Main.run(List.of(argument), Map.of(), discard, discard);
    }
    // Install signal handlers as Main does for a server, except that here a signal simply
    // terminates the process.
    Signals.handle(List.of("TERM", "INT"), number -> Runtime.getRuntime().halt(number));
  }

  private static List<ServerConfig> alone(Path directory, WarmupCertificates certificates)
      throws UsageException {
    List<String> options = new ArrayList<>(certificates.flags("--", KeyType.RSA2048));
    options.addAll(
        List.of(
            "--data-dir=" + directory.resolve("data"),
            CLIENT_URLS.formatted(0, 0),
            "--unsafe-no-fsync"));
    return List.of(config(options));
  }

  private static List<ServerConfig> quorum(Path directory, WarmupCertificates certificates)
      throws IOException, UsageException {
    // The client ports are chosen here too, because a listener on port 0 could take a peer's port.
    int[] ports = freePorts(3 * MEMBERS);
    List<String> peers =
        IntStream.range(0, MEMBERS).mapToObj(i -> "https://127.0.0.1:" + ports[3 * i]).toList();
    String cluster =
        IntStream.range(0, MEMBERS)
            .mapToObj(i -> "m" + i + "=" + peers.get(i))
            .collect(Collectors.joining(","));
    List<ServerConfig> configs = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      List<String> options = new ArrayList<>(certificates.flags("--", KeyType.RSA2048));
      options.addAll(certificates.flags("--peer-", i == 0 ? KeyType.P256 : KeyType.RSA2048));
      options.addAll(
          List.of(
              "--name=m" + i,
              "--data-dir=" + directory.resolve("m" + i),
              CLIENT_URLS.formatted(ports[3 * i + 1], ports[3 * i + 2]),
              "--listen-peer-urls=" + peers.get(i),
              "--initial-cluster=" + cluster));
      configs.add(config(options));
    }
    return configs;
  }

  /** Populates the store, restarts the servers, and then runs the client workload. */
  private static void train(List<ServerConfig> configs, Load load, WarmupCertificates certificates)
      throws Exception {
    Logging.configure(configs.getFirst().log());
    List<Server> servers = start(configs);
    try {
      run(WarmupObjects.class, List.of(servers.getFirst().clientUrls().getFirst().getAuthority()));
    } finally {
      stop(servers);
    }
    servers = start(configs);
    try {
      List<String> arguments =
          new ArrayList<>(
              List.of(
                  Integer.toString(load.clients()),
                  Integer.toString(load.objects()),
                  certificates.directory().toString()));
      for (Server server : servers) {
        server.clientUrls().forEach(url -> arguments.add(url.getAuthority()));
      }
      run(WarmupLoad.class, arguments);
    } finally {
      stop(servers);
    }
  }

  /**
   * Starts the servers concurrently, because each member waits for the other members at startup.
   * For the same reason, the first failure is thrown without waiting for the other servers.
   */
  private static List<Server> start(List<ServerConfig> configs)
      throws ExecutionException, InterruptedException {
    var starting = new ExecutorCompletionService<Server>(Thread::startVirtualThread);
    for (ServerConfig config : configs) {
      var _ = starting.submit(() -> Server.start(config));
    }
    List<Server> servers = new ArrayList<>();
    while (servers.size() < configs.size()) {
      servers.add(starting.take().get());
    }
    return servers;
  }

  private static void stop(List<Server> servers) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      servers.forEach(server -> threads.execute(server::close));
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

  private static ServerConfig config(List<String> options) throws UsageException {
    if (!(CommandLine.parse(options, Map.of(), false) instanceof Invocation.Serve serve)) {
      throw new IllegalStateException("the options do not start a server");
    }
    return serve.config();
  }

  private static void run(Class<?> client, List<String> arguments)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                // Logging is disabled because the client has no logging configuration, and would
                // log every HTTP/2 frame.
                "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
                "-cp",
                System.getProperty("java.class.path"),
                client.getName()));
    command.addAll(arguments);
    if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) {
      throw new IllegalStateException("the warm-up workload failed");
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
