package dev.rowan.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import dev.rowan.harness.Exec;
import dev.rowan.harness.Flow;
import dev.rowan.harness.Ports;
import dev.rowan.harness.S3Server;
import dev.rowan.harness.Seed;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import dev.rowan.it.Client;
import dev.rowan.it.Launcher;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.clients.KubeApiserver;
import dev.rowan.it.clients.KubernetesApi;
import dev.rowan.it.conformance.Requests;
import dev.rowan.net.tls.Authority;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.mvccpb.KeyValue;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests backups to a real S3 server. {@code -Drowan.backup.rounds=100} makes the randomized test
 * run longer, and {@code -Drowan.seed} reproduces its random choices.
 */
@Suite.Ci
final class S3BackupIT {
  private static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";

  private static S3Server s3;
  private static Path caFile;

  private final String prefix = "stores/" + UUID.randomUUID();
  private final String url = "s3://" + S3Server.BUCKET + "/" + prefix;
  private final Path directory = Server.newDirectory("s3-backup");
  private final List<Server> servers = new ArrayList<>();
  private final Route route = new Route();

  /** The server-side encryption headers of all requests so far, in lower case. */
  private final Set<String> encryptionHeaders = ConcurrentHashMap.newKeySet();

  private TcpProxy relay;

  private enum Fault {
    NONE,
    /** The connection is closed as soon as a request is sent. */
    RESET,
    /** The request is delivered, but the connection is closed before the response. */
    NO_ANSWER,
    /** Nothing is delivered, and connections stay open. */
    SILENCE
  }

  @BeforeAll
  static void startS3() throws IOException {
    Path directory = Server.newDirectory("s3-certificates");
    Authority issuer = new Authority();
    caFile = issuer.writeRoot(directory);
    List<Path> files = Authority.write(directory, "s3", issuer.server());
    s3 = S3Server.start(files.getFirst(), files.getLast());
  }

  @AfterAll
  static void stopS3() {
    s3.close();
  }

  @BeforeEach
  void connect() throws IOException {
    relay = TcpProxy.to(s3.port(), route);
    route.requests().observe(this::recordHeaders);
  }

  @AfterEach
  void stop() throws IOException {
    servers.forEach(Server::close);
    relay.close();
  }

  /**
   * Returns a command that runs Rowan with dummy credentials. All other AWS configuration sources
   * are disabled, so that Rowan can't be directed to another address.
   */
  private List<String> command(String user, List<String> arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "AWS_ACCESS_KEY_ID=" + user,
                "AWS_SECRET_ACCESS_KEY=" + S3Server.SECRET,
                "AWS_EC2_METADATA_DISABLED=true",
                "AWS_CONFIG_FILE=/dev/null",
                "AWS_SHARED_CREDENTIALS_FILE=/dev/null",
                "ETCD_BACKUP_S3_ENDPOINT=http://" + relay.host(),
                "ETCD_BACKUP_S3_PATH_STYLE=true"));
    command.addAll(Launcher.command(List.of(), arguments));
    return command;
  }

  private Server launch(String user, String... flags) {
    Path own = servers.isEmpty() ? directory : Server.newDirectory("s3-backup");
    int port = Ports.free();
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--data-dir=" + own.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:" + port,
                "--backup-url=" + url,
                "--backup-interval=100ms"));
    arguments.addAll(List.of(flags));
    ServerProcess process = ServerProcess.start(command(user, arguments), own.resolve("log"));
    servers.add(new Server("s3-backup", process, port, own));
    return servers.getLast();
  }

  private Server start(String... flags) {
    Server server = launch(S3Server.ADMIN, flags);
    server.process().awaitReady();
    return server;
  }

  private Exec run(String... arguments) {
    return Exec.run(command(S3Server.ADMIN, List.of(arguments)).toArray(String[]::new));
  }

  private void killAndDeleteData(Server server) throws IOException {
    server.process().kill();
    try (Stream<Path> files = Files.walk(directory.resolve("data"))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private static void awaitLog(Server server, String... texts) {
    await().untilAsserted(() -> assertThat(server.process().log()).contains(texts));
  }

  @Test
  void kubeApiserverSurvivesDiskLossAndRestoreFromS3() throws Exception {
    Server server = start("--restore-if-empty");
    try (KubeApiserver apiserver = KubeApiserver.start(server);
        KubernetesApi api = KubernetesApi.connect(apiserver)) {
      List<String> names = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        names.add("archived-%02d".formatted(i));
        await().until(() -> create(api, names.getLast()));
      }
      BackupWaits.awaitCaughtUp(server);
      inject(Fault.SILENCE);
      assertThat(create(api, "too-late")).isTrue();
      String cached = CONFIG_MAPS + "?resourceVersion=0";
      await().until(() -> api.get(cached).body().contains("too-late"));

      killAndDeleteData(server);
      inject(Fault.NONE);
      server.process().startAgain();

      await().ignoreExceptions().until(() -> create(api, "afterwards"));
      await()
          .untilAsserted(() ->
              assertThat(api.get(cached).body())
                  .contains(names)
                  .contains("afterwards")
                  .doesNotContain("too-late"));
      assertThat(apiserver.process().isAlive()).isTrue();
    }
  }

  private static boolean create(KubernetesApi api, String name) throws Exception {
    HttpResponse<String> answer =
        api.apply(
            CONFIG_MAPS + "/" + name + "?fieldManager=test",
            "{apiVersion: v1, kind: ConfigMap, metadata: {name: " + name + "}}");
    return answer.statusCode() / 100 == 2;
  }

  @Test
  @Suite.Backup
  @Suite.Seeds
  void restoredDataIsCorrectAfterRandomKillsAndNetworkFaults() throws Exception {
    long seed = Seed.get();
    int rounds = Integer.getInteger("rowan.backup.rounds", 4);
    Random random = new Random(seed);
    Server server = start("--restore-if-empty");
    Counter counter = new Counter();
    BackupWaits.awaitGeneration(server);
    for (int round = 0; round < rounds; round++) {
      CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> counter.write(server));
      if (random.nextBoolean()) {
        long acknowledged = counter.acknowledged.get();
        BackupWaits.awaitCaughtUp(server);
        counter.archived = acknowledged;
      }
      for (int phases = 1 + random.nextInt(3); phases > 0; phases--) {
        List<Fault> faults = List.of(Fault.values());
        inject(faults.get(random.nextInt(faults.size())));
        long until = counter.acknowledged.get() + random.nextInt(100);
        await().until(() -> counter.acknowledged.get() >= until);
      }

      killAndDeleteData(server);
      writing.join();
      inject(Fault.NONE);
      server.process().startAgain();

      counter.check(server, "seed %d, round %d".formatted(seed, round));
    }
    assertThat(run("backup", "verify", url).status()).isZero();
    System.out.println(
        rounds + " restores equal the store; it has " + counter.archived + " writes");
  }

  /** Writes numbered transactions whose content is determined by their number. */
  private static final class Counter {
    private static final int KEYS = 17;

    final AtomicLong acknowledged = new AtomicLong();

    /** The number of the last transaction that is known to be in the archive. */
    long archived;

    private final Map<Long, Long> revisions = new ConcurrentHashMap<>();

    /** Writes until the server is killed. */
    void write(Server server) {
      try (Client client = server.client()) {
        for (long n = acknowledged.get() + 1; ; n++) {
          RequestOp change =
              n % 5 == 0
                  ? Requests.op(Requests.delete(key(n)))
                  : Requests.op(Requests.put(key(n), "" + n));
          TxnRequest txn = Requests.then(Requests.op(Requests.put("n", "" + n)), change).build();
          revisions.remove(n);
          long revision = client.kv().txn(txn).getHeader().getRevision();
          revisions.put(n, revision);
          acknowledged.set(n);
          if (n % 40 == 0) {
            var _ =
                client.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
          }
        }
      } catch (StatusRuntimeException e) {
        assertThat(e.getStatus().getCode())
            .isIn(
                Status.Code.UNAVAILABLE,
                Status.Code.CANCELLED,
                Status.Code.INTERNAL,
                Status.Code.UNKNOWN);
      }
    }

    private static String key(long n) {
      return "key" + n % KEYS;
    }

    void check(Server server, String description) {
      RangeResponse found;
      try (Client client = server.client()) {
        found = client.kv().range(Requests.all().build());
      }
      Map<String, KeyValue> keys = new TreeMap<>();
      found.getKvsList().forEach(kv -> keys.put(kv.getKey().toStringUtf8(), kv));
      KeyValue count = keys.remove("n");
      long restored = count == null ? 0 : Long.parseLong(count.getValue().toStringUtf8());
      assertThat(restored).as(description).isBetween(archived, acknowledged.get() + 1);
      assertThat(found.getHeader().getRevision())
          .as(description)
          .isGreaterThan(revisions.values().stream().mapToLong(each -> each).max().orElse(0));
      if (count != null) {
        // The last transaction may have been archived even though its response never arrived.
        revisions.putIfAbsent(restored, count.getModRevision());
        assertThat(count.getVersion()).as(description).isEqualTo(restored);
      }
      Map<String, String> expected = new TreeMap<>();
      for (long n = Math.max(1, restored - KEYS + 1); n <= restored; n++) {
        if (n % 5 != 0) {
          expected.put(key(n), n + " at " + revisions.get(n));
        }
      }
      assertThat(
              Maps.transformValues(
                  keys, kv -> kv.getValue().toStringUtf8() + " at " + kv.getModRevision()))
          .as(description)
          .isEqualTo(expected);
      archived = restored;
      acknowledged.set(restored);
    }
  }

  @Test
  @Suite.Backup
  void startupWaitsForUnreachableBucketOnlyIfStoreIsEmpty() throws Exception {
    inject(Fault.RESET);
    Server server = launch(S3Server.ADMIN, "--restore-if-empty");
    awaitLog(server, "delaying startup");
    assertThat(Scrape.fetch(server.port(), "/readyz"))
        .contains("restoring the store from its archive");

    inject(Fault.NONE);
    server.process().awaitReady();
    assertThat(server.process().log()).contains("the archive contains no backup");

    inject(Fault.SILENCE);
    server.killAndStartAgain();
    try (Client client = server.client()) {
      var _ = client.kv().put(Requests.put("a", "1").build());
    }
    inject(Fault.RESET);
    BackupWaits.awaitPositive(server, "rowan_backup_failing{task=\"snapshot\"}");
    inject(Fault.NONE);
    BackupWaits.awaitCaughtUp(server);
  }

  @Test
  @Suite.Backup
  void missingPermissionsAndWrongSettingsProduceSpecificErrors() {
    awaitLog(launch(S3Server.READER), "lack the permission s3:PutObject on " + url);
    awaitLog(launch(S3Server.WRITER), "lack the permission s3:ListBucket on " + url);
    servers.forEach(server -> assertThat(server.process().log()).doesNotContain(S3Server.SECRET));

    String secure = "--backup-s3-endpoint=https://localhost:" + s3.tlsPort();
    assertThat(run("backup", "list", url, secure).output()).contains("--backup-s3-ca-file");
    assertThat(run("backup", "list", "s3://missing").output())
        .contains("there is no bucket missing");
  }

  @Test
  @Suite.Backup
  void changedCaFileIsUsedWithoutARestart() throws Exception {
    Path trusted = new Authority().writeRoot(Files.createDirectory(directory.resolve("rotated")));
    Server server =
        launch(
            S3Server.ADMIN,
            "--backup-s3-endpoint=https://localhost:" + s3.tlsPort(),
            "--backup-s3-ca-file=" + trusted);
    awaitLog(server, "Specify the server's CA");

    Files.write(trusted, Files.readAllBytes(caFile));

    awaitLog(server, "began a generation of the backup");
  }

  @Test
  @Suite.Backup
  void largeEncryptedArchiveIsUploadedOverTlsAndRestored() throws Exception {
    Random random = new Random(1);
    byte[] bytes = new byte[1 << 20];
    random.nextBytes(bytes);
    Path key =
        Files.writeString(
            directory.resolve("key"), Base64.getEncoder().encodeToString(Arrays.copyOf(bytes, 32)));
    List<String> access =
        List.of(
            "--backup-key-file=" + key,
            "--backup-s3-endpoint=https://localhost:" + s3.tlsPort(),
            "--backup-s3-ca-file=" + caFile);
    Server server = start(access.toArray(String[]::new));
    try (Client client = server.client()) {
      for (int i = 0; i < 20; i++) {
        random.nextBytes(bytes);
        var _ =
            client
                .kv()
                .put(Requests.put("key" + i, "").setValue(ByteString.copyFrom(bytes)).build());
      }
    }
    server.killAndStartAgain();
    BackupWaits.awaitCaughtUp(server);

    Exec restored =
        run(
            Stream.concat(
                    Stream.of(
                        "restore",
                        url,
                        "--bump-revision=0",
                        "--data-dir=" + directory.resolve("restored")),
                    access.stream())
                .toArray(String[]::new));

    assertThat(restored.output()).contains("revision 21", "20 changes of keys");
    assertThat(run("backup", "verify", url).output())
        .contains("specify the key's file with --backup-key-file");
  }

  @Test
  @Suite.Backup
  void uploadInterruptedByCrashIsAbortedAfterRestart() {
    Server server = start();
    BackupWaits.awaitCaughtUp(server);
    server.process().kill();
    String generation = "000002-00000000000000ff";
    String first = s3.curl("/" + prefix + "/claims/000001").output();
    s3.curl(
        "/" + prefix + "/claims/000002",
        "--request",
        "PUT",
        "--data",
        first.replaceFirst("000001-[0-9a-f]+", generation));
    s3.curl("/" + prefix + "/" + generation + "/snapshot?uploads=", "--request", "POST");
    assertThat(s3.curl("?uploads=").output()).contains(generation);

    server.process().startAgain();
    BackupWaits.awaitCaughtUp(server);

    assertThat(s3.curl("?uploads=").output()).doesNotContain(generation);
  }

  /** This S3 server has no KMS, so the test inspects the request headers instead. */
  @Test
  @Suite.Backup
  void kmsKeyIdIsSentInUploadHeaders() {
    var _ = start("--backup-s3-kms-key-id=alias/rowan");

    await()
        .untilAsserted(() ->
            assertThat(encryptionHeaders)
                .contains(
                    "x-amz-server-side-encryption: aws:kms",
                    "x-amz-server-side-encryption-aws-kms-key-id: alias/rowan"));
  }

  private void inject(Fault fault) {
    if (route.requests().isHeld()) {
      relay.cutAll();
    }
    route.set(fault == Fault.SILENCE ? Flow.Mode.HOLD : Flow.Mode.PASS);
    if (fault == Fault.RESET || fault == Fault.NO_ANSWER) {
      (fault == Fault.RESET ? route.requests() : route.responses()).set(Flow.Mode.LOSE);
    }
  }

  private void recordHeaders(ByteBuffer request) {
    StandardCharsets.ISO_8859_1
        .decode(request.limit(Math.min(request.limit(), 2_000)))
        .toString()
        .toLowerCase(Locale.ROOT)
        .lines()
        .filter(line -> line.startsWith("x-amz-server-side-encryption"))
        .forEach(encryptionHeaders::add);
  }
}
