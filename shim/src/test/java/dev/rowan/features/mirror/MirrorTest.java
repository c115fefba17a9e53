package dev.rowan.features.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Replies;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.cli.Main;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.rowanpb.FollowState;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.rowanpb.HistoryResourcesRequest;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.Ownership.Phase;
import dev.rowan.server.Server;
import dev.rowan.server.config.UsageException;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.model.MirrorRows;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests mirroring from the operator's point of view, using complete in-process servers and the
 * {@code rowan switch} command.
 */
@Suite.Follow
class MirrorTest {
  @TempDir Path directory;
  private final List<Running> started = new ArrayList<>();
  private final int sourcePort = Ports.free();

  /** A running server, with a client channel and a future that completes if the server fails. */
  private record Running(
      Server server, ManagedChannel channel, CompletableFuture<Throwable> failure) {
    String url() {
      return server.clientUrls().getFirst().toString();
    }

    KVGrpc.KVBlockingStub kv() {
      return KVGrpc.newBlockingStub(channel);
    }

    long put(String key, String value) {
      return kv().put(SmallStore.request(key, value).build()).getHeader().getRevision();
    }

    List<String> get(String key) {
      var request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
      return kv().range(request).getKvsList().stream()
          .map(kv -> kv.getValue().toStringUtf8())
          .toList();
    }

    void alarm(AlarmAction action, AlarmType type, long member) {
      var request = AlarmRequest.newBuilder().setAction(action).setAlarm(type).setMemberID(member);
      var _ = MaintenanceGrpc.newBlockingStub(channel).alarm(request.build());
    }

    FollowState state() {
      return HistoryGrpc.newBlockingStub(channel)
          .resources(HistoryResourcesRequest.getDefaultInstance())
          .getFollow();
    }

    void stop() {
      if (!channel.isShutdown()) {
        channel.shutdownNow();
        server.close();
      }
    }
  }

  @AfterEach
  void stopAll() {
    started.reversed().forEach(Running::stop);
  }

  private Running start(String name, int port, String... flags) throws Exception {
    List<String> all = new ArrayList<>(List.of(flags));
    all.add("--data-dir=" + directory.resolve(name));
    all.add("--listen-client-urls=http://127.0.0.1:" + port);
    var config = ((Invocation.Serve) CommandLine.parse(all, Map.of(), false)).config();
    var failure = new CompletableFuture<Throwable>();
    Server server = Server.start(config, new CompletableFuture<>(), failure::complete);
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1",
                server.clientUrls().getFirst().getPort(),
                InsecureChannelCredentials.create())
            .build();
    started.add(new Running(server, channel, failure));
    return started.getLast();
  }

  private Running source() throws Exception {
    return start("source", sourcePort, "--bcrypt-cost=4");
  }

  private Running mirror(String... flags) throws Exception {
    return start(
        "mirror",
        0,
        Stream.concat(Stream.of("--follow=http://127.0.0.1:" + sourcePort), Stream.of(flags))
            .toArray(String[]::new));
  }

  private static String run(int status, Running server, String... arguments) {
    List<String> all = new ArrayList<>(List.of("switch", "--endpoints=" + server.url()));
    all.addAll(List.of(arguments));
    return command(status, all);
  }

  private static String command(int status, List<String> all) {
    var output = new ByteArrayOutputStream();
    var printed = new PrintStream(output, true, StandardCharsets.UTF_8);
    int ended = Main.run(all, Map.of(), printed, printed);
    String text = output.toString(StandardCharsets.UTF_8);
    assertThat(ended).as(text).isEqualTo(status);
    return text;
  }

  /**
   * Returns the file's format number, which determines which versions of Rowan may open the file.
   */
  private int format() throws SQLException {
    return query("PRAGMA user_version");
  }

  private int fingerprints() throws SQLException {
    return query(
        "SELECT count(*) FROM meta WHERE blob NOT NULL AND CAST(id AS TEXT) LIKE 'former/%'");
  }

  private int query(String sql) throws SQLException {
    try (var connection =
            DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("mirror/rowan.db"));
        var statement = connection.createStatement();
        var result = statement.executeQuery(sql)) {
      return result.next() ? result.getInt(1) : 0;
    }
  }

  @Test
  void mirrorHasOwnIdsAndUsesDistinctFileFormatUntilSwitch() throws Exception {
    Running source = source();
    source.put("a", "1");
    Running mirror = mirror("--history-retention=1h");

    ResponseHeader relayed = mirror.kv().put(SmallStore.request("b", "2").build()).getHeader();
    var read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
    assertThat(relayed).isEqualTo(mirror.kv().range(read).getHeader());
    assertThat(source.get("b")).containsExactly("2");
    assertThat(mirror.state().getPhase()).isEqualTo(Phase.FOLLOWING);
    assertThat(format()).isEqualTo(102);

    assertThat(run(0, mirror, "--observe=0s"))
        .contains(
            "at revision 3, 0 revisions and", "HashKV at revision 3 is equal", "since revision 3");

    assertThat(mirror.put("c", "3")).isEqualTo(4);
    assertThatThrownBy(() -> source.put("c", "4")).hasMessageContaining("corrupt cluster");
    await().until(() -> format() == 2);
    assertThat(run(0, mirror)).isEqualTo("Rowan owns the store, since revision 3\n");
    mirror.stop();
    assertThat(start("mirror", 0).get("c")).containsExactly("3");
  }

  @Test
  void mirrorHistoryAndBackupRemainUsableAfterSourceStops() throws Exception {
    Running source = source();
    String archive = Files.createDirectory(directory.resolve("archive")).toUri().toString();
    Running mirror = mirror("--history-retention=1h", "--backup-url=" + archive);
    source.put("a", "old");
    var _ =
        source
            .kv()
            .compact(CompactionRequest.newBuilder().setRevision(source.put("a", "new")).build());
    assertThat(mirror.get("a")).containsExactly("new");
    await()
        .ignoreExceptions()
        .until(() -> command(0, List.of("backup", "verify", "--backup-url=" + archive)) != null);
    source.stop();

    assertThat(command(0, List.of("show", "a", "--at=2", "--endpoints=" + mirror.url())))
        .contains("old");
    mirror.stop();
    command(
        0,
        List.of(
            "restore",
            archive,
            "--bump-revision=0",
            "--data-dir=" + directory.resolve("restored")));
    Running restored = start("restored", 0);
    assertThat(restored.get("a")).containsExactly("new");
    assertThat(restored.put("a", "its own")).isEqualTo(4);
  }

  @Test
  void openingMirrorWithoutFollowFlagFails() throws Exception {
    source().put("a", "1");
    mirror().stop();

    assertThat(format()).isEqualTo(101);
    assertThatThrownBy(() -> start("mirror", 0)).hasMessageContaining("Start Rowan with --follow");
    String peer = "http://127.0.0.1:" + Ports.free();
    assertThatThrownBy(() ->
            start("mirror", 0, "--initial-cluster=default=" + peer, "--listen-peer-urls=" + peer))
        .hasMessageContaining("a quorum cannot");
    assertThat(mirror().get("a")).containsExactly("1");
  }

  @Test
  void nonEmptyStoreCannotBecomeMirror() throws Exception {
    source();
    Running own = start("mirror", 0);
    own.put("mine", "1");
    assertThat(run(1, own)).contains("runs without --follow");
    own.stop();

    assertThatThrownBy(this::mirror).hasMessageContaining("--follow needs an empty store");
    assertThat(format()).isEqualTo(1);
  }

  @Test
  void sourceWithAlarmOrDataAboveQuotaIsRefused() throws Exception {
    Running source = source();
    source.alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE, 7);

    assertThatThrownBy(this::mirror).hasMessageContainingAll("NOSPACE", "etcdctl alarm disarm");
    assertThatThrownBy(() -> mirror("--quota-backend-bytes=1000"))
        .hasMessageContaining("Raise Rowan's --quota-backend-bytes");

    source.alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE, 7);
    assertThat(mirror().put("a", "1")).isEqualTo(2);
  }

  @Test
  void mirrorReportsNoQuotaRefusalsWhenPrefixExceedsLimit() throws Exception {
    var _ = source();
    Running mirror = mirror("--quota-policy=fair", "--quota-limits=/t/=1KiB");

    var _ = mirror.put("/t/a", "x".repeat(2_000));

    assertThat(page(mirror, "/metrics"))
        .contains("rowan_quota_limit_used_bytes{")
        .doesNotContain("rowan_quota_refused_owners{");
  }

  private static void enableAuthentication(Running server) {
    var auth = AuthGrpc.newBlockingStub(server.channel);
    var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  @Test
  void sourceWithAuthenticationIsRefused() throws Exception {
    enableAuthentication(source());

    assertThatThrownBy(this::mirror)
        .hasMessageContainingAll("authentication on", "etcdctl auth disable");
  }

  @Test
  void mirrorRejectsRoleChangesAndRefusesSwitchIfSourceRolesChanged() throws Exception {
    Running source = source();
    Running mirror = mirror();
    var role = AuthRoleAddRequest.newBuilder().setName("new").build();

    assertThatThrownBy(() -> AuthGrpc.newBlockingStub(mirror.channel).roleAdd(role))
        .hasMessageContaining(EtcdError.NOT_OWNER.text());
    var _ = AuthGrpc.newBlockingStub(source.channel).roleAdd(role);
    assertThat(run(1, mirror, "--observe=0s")).contains("users or roles");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void switchIsRefusedWhileAClientWritesDirectlyToSource(boolean direct) throws Exception {
    Running source = source();
    Running mirror = mirror();
    var stop = new AtomicBoolean();
    var writes =
        CompletableFuture.runAsync(() -> {
          while (!stop.get()) {
            mirror.put("/moved", "1");
            (direct ? source : mirror).put("/forgotten", "1");
          }
        });

    String printed = run(direct ? 1 : 0, mirror, "--observe=2s");
    stop.set(true);
    writes.join();

    assertThat(printed).contains(direct ? "for the key /forgotten" : "puts came through Rowan");
    assertThat(mirror.state().getPhase()).isEqualTo(direct ? Phase.FOLLOWING : Phase.OWN);
  }

  @Test
  void onlyOneOfTwoMirrorsCanTakeOver() throws Exception {
    Running source = source();
    Running first = mirror();
    Running second = start("second", 0, "--follow=" + source.url());

    run(0, first, "--observe=0s");

    assertThat(run(1, second, "--observe=0s")).contains("If another Rowan has taken over");
    assertThatThrownBy(() -> second.put("a", "1")).hasMessageContaining("corrupt cluster");
    assertThatThrownBy(() -> second.get("a")).hasMessageContaining("corrupt cluster");
  }

  @Test
  void mirrorCannotBeUsedAsSource() throws Exception {
    source();
    String url = mirror().url();

    assertThatThrownBy(() -> start("second", 0, "--follow=" + url))
        .hasMessageContaining("doesn't own its store");
  }

  @Test
  void forcedSwitchIsRefusedIfSourceRespondsWithAuthError() throws Exception {
    Running source = source();
    Running mirror = mirror();

    enableAuthentication(source);

    // The reason depends on whether the mirror's periodic check has noticed the change yet.
    assertThat(run(1, mirror, "--force"))
        .containsAnyOf(
            "still responds (etcdserver: user name is empty)",
            "the source has authentication enabled");
  }

  @Test
  void forcedSwitchRequiresStoppedSourceAndReportsPossibleDataLoss() throws Exception {
    Running source = source();
    Running mirror = mirror();
    mirror.put("a", "1");
    assertThat(run(1, mirror, "--force")).contains("still responds");
    mirror.stop();
    source.put("b", "lost");
    source.stop();

    Running again = mirror();
    await().until(() -> again.state().getLagMs() > 0);
    assertThat(run(1, again, "--check")).contains("no member of the source is available");
    assertThat(run(0, again, "--force"))
        .contains("It may lack direct writes to the source after revision 2");

    assertThat(again.get("a")).containsExactly("1");
    assertThat(again.put("b", "new")).isEqualTo(3);
    source();
    await().until(() -> again.state().getSourceChanged());
  }

  @ParameterizedTest
  @ValueSource(strings = {"continue", "stop"})
  void restoringFileFromBeforeSwitchDoesNotReuseRevisions(String onLostWrites) throws Exception {
    String flag = "--on-lost-writes=" + onLostWrites;
    Running source = source();
    mirror().stop();
    Path file = directory.resolve("mirror/rowan.db");
    Path old = Files.copy(file, directory.resolve("old.db"));
    Running owner = mirror();
    run(0, owner, "--observe=0s");
    long lost = owner.put("a", "lost");
    owner.stop();
    source.stop();
    Files.move(old, file, StandardCopyOption.REPLACE_EXISTING);
    if (onLostWrites.equals("stop")) {
      assertThatThrownBy(() -> mirror(flag)).hasMessageContaining("rowan bump");
      command(0, List.of("bump", "--data-dir=" + directory.resolve("mirror")));
    }
    mirror(flag).stop();

    Running restored = mirror(flag);

    assertThat(run(0, restored, "--force"))
        .contains("has raised the revision", "direct writes to the source after revision 1,");
    assertThat(restored.put("a", "new")).isGreaterThan(lost + 1_000_000);
  }

  @Test
  void mirrorRestoredFromOlderFileKeepsSourceRevisions() throws Exception {
    source();
    mirror().stop();
    Path file = directory.resolve("mirror/rowan.db");
    Path old = Files.copy(file, directory.resolve("old.db"));
    Running mirror = mirror();
    long relayed = mirror.put("a", "relayed");
    mirror.stop();
    Files.move(old, file, StandardCopyOption.REPLACE_EXISTING);

    assertThat(command(1, List.of("bump", "--data-dir=" + directory.resolve("mirror"))))
        .contains("mirrors another store");
    assertThat(mirror().put("b", "")).isEqualTo(relayed + 1);
  }

  private static void compact(Running server, long revision) {
    var _ = server.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  private static void delete(Running server, String key) {
    var _ =
        server
            .kv()
            .deleteRange(
                DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  private static String page(Running server, String path) throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      var request = HttpRequest.newBuilder(URI.create(server.url() + path)).build();
      return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
  }

  /**
   * Opens a watch that requires a leader, and returns a future for the error that terminates the
   * watch.
   */
  private static CompletableFuture<Throwable> watchRequiringLeader(Running server) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    var created = new CompletableFuture<WatchResponse>();
    var ended = new CompletableFuture<Throwable>();
    WatchGrpc.newStub(server.channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .watch(Replies.of(created::complete, ended::complete))
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(SourceClient.ALL))
                .build());
    assertThat(created.join().getCreated()).isTrue();
    return ended;
  }

  @Test
  void mirrorRecopiesSourceIfMissedRevisionsWereCompacted() throws Exception {
    String archive = "--backup-url=" + Files.createDirectory(directory.resolve("archive")).toUri();
    Running source = source();
    Running before = mirror("--history-retention=1h", archive);
    before.put("changed", "first");
    before.put("changed", "second");
    before.put("deleted", "1");
    long copied = before.put("kept", "1");
    before.stop();
    source.put("changed", "missed");
    delete(source, "deleted");
    source.put("changed", "third");
    long compacted = source.put("added", "1");
    compact(source, compacted);

    Running mirror = mirror("--history-retention=1h", archive);

    assertThat(mirror.get("changed")).containsExactly("third");
    assertThat(mirror.put("relayed", "1")).isEqualTo(compacted + 1);
    await().until(() -> !mirror.state().getIncomplete());
    assertThat(run(0, mirror, "--observe=0s")).contains("since revision " + (compacted + 1));
    assertThat(mirror.get("deleted")).isEmpty();
    assertThat(mirror.get("kept")).containsExactly("1");
    String at = "--endpoints=" + mirror.url();
    assertThat(command(0, List.of("show", "changed", "--at=2", at))).contains("first");
    assertThat(command(1, List.of("show", "kept", "--at=" + (copied + 1), at)))
        .contains("gap of the history", "are %s and %s".formatted(copied, compacted));
    assertThat(command(0, List.of("history", "changed", at)))
        .contains("gap between revisions %s and %s".formatted(copied, compacted));
    await().until(() -> page(mirror, "/metrics").contains("rowan_follow_recopies_total 1"));
    await()
        .ignoreExceptions()
        .until(() -> command(0, List.of("backup", "verify", archive)) != null);
    assertThat(mirror.failure).isNotDone();
  }

  @Test
  void recopyOfUncompactedSourceLeavesNoGapInTheHistory() throws Exception {
    Running source = source();
    Running before = mirror("--history-retention=1h");
    before.put("changed", "first");
    before.put("deleted", "1");
    before.put("kept", "1");
    before.stop();
    source.put("changed", "second");
    delete(source, "deleted");
    markAsOvertaken(source.put("changed", "third"));
    source.put("added", "1");

    Running mirror = mirror("--history-retention=1h");

    await().until(() -> !mirror.state().getIncomplete());
    var _ = run(0, mirror, "--observe=0s");
    assertThat(mirror.get("changed")).containsExactly("third");
    assertThat(mirror.get("deleted")).isEmpty();
    assertThat(mirror.get("kept")).containsExactly("1");
    assertThat(mirror.get("added")).containsExactly("1");
    String at = "--endpoints=" + mirror.url();
    assertThat(command(0, List.of("show", "changed", "--at=5", at))).contains("second");
    assertThat(command(0, List.of("history", "changed", at))).doesNotContain("gap");
  }

  /**
   * Records that the mirror must copy the source again. That copy doesn't finish until the source
   * has reached the given revision.
   */
  private void markAsOvertaken(long compactRevision) throws LogException {
    changeOwnership(next -> next.setOvertakenAt(compactRevision).setIncomplete(true));
  }

  /** Rewrites the ownership row, without the normalization of {@link MirrorRows#row}. */
  private void changeOwnership(UnaryOperator<Ownership.Builder> change) throws LogException {
    try (RevisionLog log = Endpoint.parse("", directory.resolve("mirror")).open(true)) {
      MetaRow stored = MetaRows.read(log).find(MirrorRows.BUCKET, MirrorRows.OWNERSHIP);
      var ownership = MirrorRows.ownership(stored.blob()).toBuilder();
      ByteString changed = change.apply(ownership).build().toByteString();
      append(log, new MetaRow(MirrorRows.BUCKET, MirrorRows.OWNERSHIP, changed));
    }
  }

  /**
   * Deletes the {@code SourceFingerprint} that identifies the former source, to imitate a switch by
   * an earlier version of Rowan, which stored none.
   */
  private void deleteFingerprint() throws LogException {
    try (RevisionLog log = Endpoint.parse("", directory.resolve("mirror")).open(true)) {
      MetaRow stored = MetaRows.read(log).find(MirrorRows.BUCKET, MirrorRows.OWNERSHIP);
      var id = ByteString.copyFromUtf8("former/" + MirrorRows.ownership(stored.blob()).getFence());
      assertThat(MetaRows.read(log).find(MirrorRows.BUCKET, id)).isNotNull();
      append(log, new MetaRow(MirrorRows.BUCKET, id, null));
    }
  }

  static void append(RevisionLog log, MetaRow row) throws LogException {
    Head head = log.head();
    log.append(
        new Batch(
            7,
            head.position(),
            head.token(),
            head.revision(),
            head.compactRevision(),
            List.of(),
            List.of(row)));
  }

  @Test
  void watchCreatedDuringRecopyStartsAfterAcknowledgedWrites() throws Exception {
    Running source = source();
    mirror().stop();
    markAsOvertaken(100);
    Running mirror = mirror();
    IntStream.range(0, 100).forEach(_ -> source.put("direct", "1"));
    long relayed = mirror.put("relayed", "1");
    var created = new CompletableFuture<WatchResponse>();

    WatchGrpc.newStub(mirror.channel)
        .watch(Replies.of(created::complete, created::completeExceptionally))
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(SourceClient.ALL))
                .build());

    assertThat(created.join().getHeader().getRevision()).isEqualTo(relayed);
  }

  @Test
  void mirrorReportsNoLeaderButRelaysRequestsWhileRecopyFails() throws Exception {
    Running source = source();
    mirror().stop();
    source.put("a", "1");
    compact(source, source.put("a", "2"));
    // With its directory moved away, the source can't write a snapshot.
    Files.move(directory.resolve("source"), directory.resolve("moved"));

    Running mirror = mirror();

    await()
        .until(() ->
            page(mirror, "/health").contains("RAFT NO LEADER") && mirror.state().getIncomplete());
    assertThat(page(mirror, "/readyz")).contains("no leader");
    assertThat(mirror.get("a")).containsExactly("2");
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    assertThat(
            LeaseGrpc.newBlockingStub(mirror.channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                .getLeasesList())
        .as("calls about leases that require a leader")
        .isEmpty();
    Files.move(directory.resolve("moved"), directory.resolve("source"));
    await()
        .until(() -> page(mirror, "/health").contains("true") && !mirror.state().getIncomplete());
  }

  @Test
  void forcedSwitchToIncompleteMirrorRequiresExplicitFlag() throws Exception {
    Running source = source();
    source.put("copied", "1");
    mirror().stop();
    markAsOvertaken(100);
    Running mirror = mirror();

    long relayed = mirror.put("relayed", "1");
    assertThat(mirror.get("relayed")).containsExactly("1");
    var cancelled = new CompletableFuture<WatchResponse>();
    WatchGrpc.newStub(mirror.channel)
        .watch(
            Replies.of(
                response -> {
                  if (response.getCanceled()) {
                    cancelled.complete(response);
                  }
                },
                cancelled::completeExceptionally))
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(
                    WatchCreateRequest.newBuilder()
                        .setKey(SourceClient.ALL)
                        .setStartRevision(relayed))
                .build());
    assertThat(cancelled.join().getCompactRevision()).isEqualTo(100);
    assertThat(run(1, mirror, "--observe=0s")).contains("copying the source again");

    source.stop();

    assertThat(run(1, mirror, "--force")).contains("ends at revision 2", "--accept-incomplete");
    assertThat(run(0, mirror, "--force", "--accept-incomplete")).contains("raised the revision");
    assertThat(mirror.get("copied")).containsExactly("1");
    assertThat(mirror.get("relayed")).isEmpty();
    assertThat(mirror.put("new", "1")).isGreaterThan(1_000_000_000);
  }

  @Test
  void mirrorRefusesToRecopySourceRestoredFromBackup() throws Exception {
    Running first = source();
    first.put("a", "old");
    loseAWriteAtTheSource(first);
    // The source keeps a record of the revisions it has served, so it detects the lost write. It
    // then bumps its revision and compacts.
    source();

    assertThat(mirror().failure.join()).hasMessageContaining("restored from a backup");
  }

  @Test
  void rolledBackSourceIsStillRejectedAfterCompactionHidesRollback() throws Exception {
    loseAWriteAtTheSource(source());
    Files.delete(directory.resolve("source/rowan.db-served"));
    Running restored = source();
    Running first = mirror();
    assertThat(first.failure.join()).hasMessageContaining("went backwards");
    first.stop();
    restored.put("b", "1");
    compact(restored, restored.put("b", "2"));

    assertThat(mirror().failure.join()).hasMessageContaining("went backwards");
  }

  @Test
  void formerSourceIsReportedAsChangedWhenAuthIsEnabled() throws Exception {
    Running source = source();
    Running mirror = mirror();
    run(0, mirror, "--observe=0s");

    enableAuthentication(source);

    await().until(() -> mirror.state().getSourceChanged());
  }

  @ParameterizedTest
  @ValueSource(strings = {"compacted", "no fingerprint"})
  void clusterThatCannotBeIdentifiedIsReportedButNotFenced(String doubt) throws Exception {
    source().stop();
    Path file = directory.resolve("source/rowan.db");
    Path empty = Files.copy(file, directory.resolve("empty.db"));
    Running source = source();
    Running owner = mirror();
    owner.put("a", "1");
    run(0, owner, "--observe=0s");
    owner.stop();
    source.stop();
    // The rebuilt source has the same cluster ID, like an etcd cluster that is rebuilt with the
    // same flags.
    Files.move(empty, file, StandardCopyOption.REPLACE_EXISTING);
    Files.delete(directory.resolve("source/rowan.db-served"));
    Running rebuilt = source();
    rebuilt.put("b", "1");
    long revision = rebuilt.put("b", "2");
    if (doubt.equals("compacted")) {
      compact(rebuilt, revision);
    } else {
      deleteFingerprint();
    }

    Running restarted = mirror();

    await().until(() -> restarted.state().getSourceChanged());
    assertThat(rebuilt.put("b", "3")).isEqualTo(revision + 1);
  }

  @Test
  void sourceFencedByEarlierVersionIsFencedAgainIfFenceIsLifted() throws Exception {
    Running source = source();
    Running owner = mirror();
    run(0, owner, "--observe=0s");
    owner.stop();
    deleteFingerprint();
    var list = AlarmRequest.getDefaultInstance();
    var maintenance = MaintenanceGrpc.newBlockingStub(source.channel);
    long fence = maintenance.alarm(list).getAlarms(0).getMemberID();
    mirror();
    await().until(() -> fingerprints() == 1);

    source.alarm(AlarmAction.DEACTIVATE, AlarmType.CORRUPT, fence);

    await().until(() -> maintenance.alarm(list).getAlarmsCount() == 1);
  }

  @Test
  void switchByEarlierVersionEndsBypass() throws Exception {
    source();
    Running before = mirror();
    run(0, before, "--observe=0s");
    before.stop();
    // An earlier version preserves the fields that it doesn't know.
    changeOwnership(next -> next.setOvertakenAt(100).setDelayed(true).setIncomplete(true));

    Running owner = mirror();

    assertThat(page(owner, "/metrics")).contains("rowan_follow_incomplete 0");
    assertThat(owner.state().getIncomplete()).isFalse();
  }

  @Test
  void switchDeletesFingerprintLeftByAbandonedSwitch() throws Exception {
    source();
    mirror().stop();
    try (RevisionLog log = Endpoint.parse("", directory.resolve("mirror")).open(true)) {
      append(
          log,
          new MetaRow(MirrorRows.BUCKET, ByteString.copyFromUtf8("former/1"), SourceClient.ALL));
    }

    run(0, mirror(), "--observe=0s");

    await().until(() -> fingerprints() == 1);
  }

  @Test
  void mirrorServesNoReadsIfSourceDivergedAtSameRevision() throws Exception {
    loseAWriteAtTheSource(source());
    Files.delete(directory.resolve("source/rowan.db-served"));
    source().put("a", "other");
    var read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();

    for (int start = 0; start < 2; start++) {
      Running mirror = mirror();

      assertThatThrownBy(() -> mirror.kv().withDeadlineAfter(2, TimeUnit.SECONDS).range(read))
          .hasMessageContaining("DEADLINE_EXCEEDED");
      mirror.stop();
    }
  }

  @Test
  void forcedSwitchRequiresExplicitFlagIfSourceWasReplaced() throws Exception {
    String dead = "http://127.0.0.1:" + Ports.free();
    Running source = start("source", sourcePort, "--advertise-client-urls=" + dead);
    Running mirror = mirror();
    await().until(() -> mirror.state().getUrlsList().contains(dead));
    source.stop();

    start("other", sourcePort);

    assertThat(run(1, mirror, "--force"))
        .contains("this store is a mirror of cluster", "--assume-stopped");
  }

  /**
   * Makes the source lose an acknowledged write. Copies the source's file, writes through the
   * mirror, and then restores the copy.
   */
  private void loseAWriteAtTheSource(Running present) throws Exception {
    present.stop();
    Path file = directory.resolve("source/rowan.db");
    Path old = Files.copy(file, directory.resolve("old.db"));
    Running source = source();
    Running mirror = mirror();
    mirror.put("a", "acknowledged");
    mirror.stop();
    source.stop();
    Files.move(old, file, StandardCopyOption.REPLACE_EXISTING);
  }

  @Test
  void mirrorReportsNoLeaderWhileSourceIsUnavailable() throws Exception {
    Running source = source();
    Running mirror = mirror();
    var ended = watchRequiringLeader(mirror);

    source.stop();

    assertThat(ended.join()).hasMessageContaining("etcdserver: no leader");
    assertThat(page(mirror, "/health")).contains("RAFT NO LEADER");
    assertThat(page(mirror, "/metrics")).contains("etcd_server_has_leader 0");
    assertThat(run(0, mirror, "--status")).startsWith("following " + source.url());
    source();
    await().until(() -> page(mirror, "/health").contains("true"));
  }

  @Test
  void sourceAlarmAppearsInMirrorHealthCheck() throws Exception {
    Running source = source();
    Running mirror = mirror();

    source.alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE, 7);

    await().until(() -> page(mirror, "/health").contains("ALARM NOSPACE"));
    assertThat(page(mirror, "/health?exclude=NOSPACE")).contains("true");
    source.alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE, 7);
    await().until(() -> page(mirror, "/health").contains("true"));
  }

  @Test
  void mirrorStopsServingOnceSourceEnablesAuthEvenAfterRestart() throws Exception {
    Running source = source();
    Running mirror = mirror();
    mirror.put("secret", "1");
    var ended = watchRequiringLeader(mirror);

    enableAuthentication(source);

    assertThat(ended.join()).hasMessageContaining("user name is empty");
    mirror.stop();
    source.stop();
    Running again = mirror();
    var stale = RangeRequest.newBuilder().setKey(SourceClient.ALL).setSerializable(true).build();
    assertThatThrownBy(() -> again.kv().range(stale)).hasMessageContaining("user name is empty");
    assertThat(run(1, again, "--check")).contains("authentication on");
    assertThat(run(1, again, "--force", "--assume-stopped"))
        .contains("anyone could read and write its keys");
  }

  @Test
  void sourceWithHigherRequestSizeLimitIsMirroredButBlocksSwitch() throws Exception {
    start("source", sourcePort, "--max-request-bytes=5000000", "--max-txn-ops=500");
    Running mirror = mirror();

    assertThat(run(1, mirror, "--observe=0s")).contains("--max-request-bytes");
    mirror.stop();
    assertThat(run(0, mirror("--max-request-bytes=5000000"), "--observe=0s"))
        .contains("warning", "--max-txn-ops");
  }

  @ParameterizedTest
  @CsvSource({
    "renew, true, still renews leases at the source directly: 1 of them",
    "renew, false, the renewals of 1 leases",
    "delete, true, did not come through Rowan",
    "delete, false, puts came through Rowan"
  })
  void checkDetectsDirectLeaseRenewalsAndDeletesOnSource(
      String action, boolean direct, String message) throws Exception {
    Running source = source();
    Running mirror = mirror();
    var _ =
        LeaseGrpc.newBlockingStub(source.channel)
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build());
    var _ = source.kv().put(SmallStore.request("lock", "").setLease(7).build());
    Running target = direct ? source : mirror;
    var stop = new AtomicBoolean();
    var client =
        CompletableFuture.runAsync(() -> {
          while (!stop.get()) {
            mirror.put("key", "1");
            if (action.equals("delete")) {
              delete(target, "key");
            } else {
              var renewed = new CompletableFuture<Object>();
              var stream =
                  LeaseGrpc.newStub(target.channel)
                      .leaseKeepAlive(
                          Replies.of(renewed::complete, renewed::completeExceptionally));
              stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(7).build());
              stream.onCompleted();
              renewed.join();
            }
          }
        });

    String printed = run(direct ? 1 : 0, mirror, "--check", "--observe=3s");
    stop.set(true);
    client.join();

    assertThat(printed).contains(message);
  }

  @Test
  void forcedSwitchDoesNotAssumeUnresponsiveMemberIsStopped() throws Exception {
    Running source = source();
    Running mirror = mirror();
    source.stop();

    try (var silent = new ServerSocket(sourcePort, 50, InetAddress.getLoopbackAddress())) {
      assertThat(run(1, mirror, "--force"))
          .contains(silent.getLocalPort() + ": no response in time", "--assume-stopped");
      assertThat(run(0, mirror, "--force", "--assume-stopped")).contains("Rowan owns the store");
    }
  }

  /**
   * The source is restored from an old copy of its file, and then receives the given number of
   * different writes.
   */
  @ParameterizedTest
  @CsvSource({
    "0, went backwards",
    "1, inconsistent with the mirror|different keys",
    "3, inconsistent with the mirror|different keys"
  })
  void mirrorStopsIfSourceIsRestoredFromOldFile(int writes, String reason) throws Exception {
    loseAWriteAtTheSource(source());
    // Delete the record of served revisions to imitate etcd, which has no such record and can't
    // detect the restore.
    Files.delete(directory.resolve("source/rowan.db-served"));
    Running restored = source();
    IntStream.range(0, writes).forEach(_ -> restored.put("a", "other"));

    assertThat(mirror().failure.join()).hasMessageFindingMatch(reason);
  }

  @Test
  void mirrorStopsIfAnotherClusterAppearsAtSourceUrl() throws Exception {
    Running source = source();
    Running mirror = mirror();
    source.stop();

    Running other = start("other", sourcePort);

    assertThat(mirror.failure.join()).hasMessageContaining("this store is a mirror of cluster");
    assertThat(other.put("a", "1")).isEqualTo(2);
  }

  @Test
  void frozenStoreRefusesToFollowMismatchedSource() throws Exception {
    Running source = source();
    Running mirror = mirror();
    assertThat(run(1, mirror, "--freeze")).contains("Point the clients at the source");
    run(0, mirror, "--observe=0s");
    mirror.put("a", "after the switch");
    Running other = start("other", 0);
    other.put("a", "something else");
    assertThat(run(1, mirror, "--follow=" + other.url())).contains("not frozen");

    run(0, mirror, "--freeze");
    var waiting = CompletableFuture.supplyAsync(() -> mirror.put("b", "1"));

    assertThat(format()).isEqualTo(101);
    assertThat(mirror.get("a")).containsExactly("after the switch");
    assertThat(run(1, mirror, "--follow=" + source.url())).contains("is the former source");
    assertThat(run(1, mirror, "--follow=" + other.url())).contains("different keys");
    assertThat(run(1, mirror, "--follow=" + mirror.url())).contains("doesn't own its store");
    assertThat(waiting).isNotDone();
    run(0, mirror, "--force");
    assertThat(waiting.join()).isEqualTo(3);
  }

  @Test
  void leaseGetsItsFullTtlAtSwitch() throws Exception {
    Running source = source();
    Running mirror = mirror();
    var grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(3600).build();
    var _ = LeaseGrpc.newBlockingStub(mirror.channel).leaseGrant(grant);
    var left = LeaseTimeToLiveRequest.newBuilder().setID(7).build();
    await()
        .until(
            () -> LeaseGrpc.newBlockingStub(source.channel).leaseTimeToLive(left).getTTL() <= 3596);
    long before = System.nanoTime();

    run(0, mirror, "--observe=0s");

    long ttlSeconds = LeaseGrpc.newBlockingStub(mirror.channel).leaseTimeToLive(left).getTTL();
    assertThat(ttlSeconds + Duration.ofNanos(System.nanoTime() - before).toSeconds())
        .isGreaterThanOrEqualTo(3599);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--follow=etcd:2379 | --follow",
        "--follow=http://etcd | --follow",
        "--follow=http://etcd:2379 --follow-cacert=ca | needs https://",
        "--follow=https://etcd:2379 --follow-cert=c | must be used together",
        "--follow=http://etcd:2379 --initial-cluster=default=http://localhost:2380 | Mirror the source with a single server",
        "switch --check --force | only one of",
        "switch --assume-stopped | only for --force",
        "switch --freeze --observe=1s | only to the switch itself",
        "switch --observe=1h | at most 10m",
        "switch --observe=30 | a duration",
        "switch --follow=etcd | a list of URLs"
      })
  void invalidFlagsAreRejectedWithExplanation(String arguments, String message) {
    assertThatThrownBy(() -> CommandLine.parse(List.of(arguments.split(" ", -1)), Map.of(), false))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(message);
  }
}
