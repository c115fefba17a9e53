package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.cli.Main;
import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.AuthenticateRequest;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryResourcesRequest;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.ValueForm;
import io.grpc.ClientInterceptor;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the history through the API and through the command line. */
class HistoryServerTest {
  @TempDir Path directory;

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static ManagedChannel connect(EmbeddedRowan server) {
    URI url = server.clientUrl();
    return Grpc.newChannelBuilder(
            url.getHost() + ":" + url.getPort(), InsecureChannelCredentials.create())
        .build();
  }

  private static void put(ManagedChannel channel, String key, String value) {
    var _ =
        KVGrpc.newBlockingStub(channel)
            .put(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build());
  }

  /** Puts a key twice, deletes it, and then compacts and prunes all three changes. */
  private static void writeAndCompact(ManagedChannel channel) {
    put(channel, "greeting", "hello");
    put(channel, "greeting", "bye");
    var kv = KVGrpc.newBlockingStub(channel);
    var _ = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("greeting")).build());
    put(channel, "other", "");
    var _ = kv.compact(CompactionRequest.newBuilder().setRevision(5).setPhysical(true).build());
  }

  private record Output(int status, String out, String err) {}

  private static Output run(String... args) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    int status =
        Main.run(
            List.of(args),
            Map.of(),
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8));
    return new Output(
        status, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  @Test
  void compactedChangesStayInTheHistory() throws Exception {
    try (EmbeddedRowan server = SingleServer.start(directory, "--history-retention=1h")) {
      ManagedChannel channel = connect(server);
      writeAndCompact(channel);
      var history = HistoryGrpc.newBlockingStub(channel);

      var changes =
          history.changes(
              HistoryChangesRequest.newBuilder()
                  .setKey(bytes("greeting"))
                  .setForm(ValueForm.TEXT)
                  .build());
      var then =
          history.range(
              HistoryRangeRequest.newBuilder()
                  .setKey(bytes("greeting"))
                  .setAt(Moment.newBuilder().setRevision(2))
                  .setForm(ValueForm.RAW)
                  .build());

      assertThat(changes.getRowsList())
          .extracting(HistoryRow::getText)
          .containsExactly("bye", "bye", "hello");
      assertThat(changes.getRows(0).getDeleted()).isTrue();
      assertThat(changes.getRowsList()).allMatch(row -> row.getTimeMs() > 0);
      assertThat(then.getRows(0).getKv().getValue()).isEqualTo(bytes("hello"));
      channel.shutdownNow();
    }
  }

  @Test
  void historyCommandsReadFromServerOrDataDirectory() throws Exception {
    String changes;
    try (EmbeddedRowan server = SingleServer.start(directory, "--history-retention=1h")) {
      ManagedChannel channel = connect(server);
      writeAndCompact(channel);
      channel.shutdownNow();
      String url = "--endpoints=" + server.clientUrl();

      Output history = run("history", "greeting", url);
      Output then = run("show", "greeting", "--at=3", url);
      Output deleted = run("deleted", "g", "--since", "1", url);
      Output before = run("deleted", "g", "--until", "3", url);
      Output never = run("show", "greeting", url);

      assertThat(history.err()).isEmpty();
      assertThat(history.out().lines().map(line -> line.replaceFirst("^\\S+Z", "TIME")))
          .containsExactly(
              "TIME  revision 4  deleted, 3 bytes",
              "TIME  revision 3  changed, 3 bytes",
              "    hello → bye",
              "TIME  revision 2  created, 5 bytes");
      assertThat(then.out()).isEqualTo("bye\n");
      assertThat(deleted.out()).contains("4  deleted  greeting");
      assertThat(before.err()).contains("no matching deletion of g");
      assertThat(never.status()).isEqualTo(1);
      assertThat(never.err()).contains("greeting or /registry/greeting did not exist at that time");
      changes = history.out();
    }

    Output stored = run("history", "greeting", "--data-dir=" + directory.resolve("data"));

    assertThat(stored.err()).isEmpty();
    assertThat(stored.out()).isEqualTo(changes);
  }

  @Test
  void queryThatPredatesHistoryReturnsKnownChangesWithWarning() throws Exception {
    try (EmbeddedRowan server = SingleServer.start(directory)) {
      ManagedChannel channel = connect(server);
      put(channel, "older", "");
      channel.shutdownNow();
    }
    try (EmbeddedRowan server = SingleServer.start(directory, "--history-retention=1h")) {
      ManagedChannel channel = connect(server);
      writeAndCompact(channel);
      channel.shutdownNow();
      String url = "--endpoints=" + server.clientUrl();

      Output deleted = run("deleted", "g", "--since=2025-01-01T00:00:00Z", url);

      assertThat(deleted.out()).contains("5  deleted  greeting");
      assertThat(deleted.err())
          .startsWith("rowan: the store doesn't know which revision it had at 2025-01-01T00:00:00Z")
          .contains("its history has timestamps from revision 3 (")
          .contains(") on. Showing all known changes")
          .hasLineCount(1);
    }
  }

  /** There are enough objects that they are read in several pages. */
  @Test
  void manifestsIncludeAllDeletedObjects() throws Exception {
    int objects = 600;
    String prefix = "/registry/configmaps/shop/";
    try (EmbeddedRowan server = SingleServer.start(directory, "--history-retention=1h")) {
      ManagedChannel channel = connect(server);
      for (int i = 0; i < objects; i++) {
        put(
            channel,
            prefix + i,
            "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"metadata\":{\"name\":\"%s\"}}"
                .formatted(i));
      }
      HistoryManifestsRequest deleted =
          HistoryManifestsRequest.newBuilder()
              .setKey(bytes(prefix))
              .setRangeEnd(KeyRange.endOf(bytes(prefix)))
              .setDeletedSince(Moment.getDefaultInstance())
              .build();
      var _ =
          KVGrpc.newBlockingStub(channel)
              .deleteRange(
                  DeleteRangeRequest.newBuilder()
                      .setKey(deleted.getKey())
                      .setRangeEnd(deleted.getRangeEnd())
                      .build());

      StringBuilder yaml = new StringBuilder();
      HistoryGrpc.newBlockingStub(channel)
          .manifests(deleted)
          .forEachRemaining(part -> yaml.append(part.getYaml()));

      assertThat(yaml.toString().split("---\n", -1)).hasSize(objects);
      channel.shutdownNow();
    }
  }

  @Test
  void jsonGatewayServesHistory() throws Exception {
    try (EmbeddedRowan server = SingleServer.start(directory, "--history-retention=1h")) {
      ManagedChannel channel = connect(server);
      writeAndCompact(channel);
      channel.shutdownNow();

      HttpResponse<String> answer =
          HttpClient.newHttpClient()
              .send(
                  HttpRequest.newBuilder(server.clientUrl().resolve("/v3/history/changes"))
                      .POST(
                          HttpRequest.BodyPublishers.ofString(
                              "{\"key\":\"Z3JlZXRpbmc=\",\"form\":\"TEXT\",\"limit\":1}"))
                      .build(),
                  HttpResponse.BodyHandlers.ofString());

      assertThat(answer.body()).contains("\"deleted\":true", "\"text\":\"bye\"", "\"more\":true");
    }
  }

  @Test
  void resourceStatisticsIncludeKeysBytesAndWritesPerPrefix() throws Exception {
    try (EmbeddedRowan server = SingleServer.start(directory)) {
      ManagedChannel channel = connect(server);
      put(channel, "/registry/pods/default/a", "12345");
      put(channel, "/registry/pods/shop/a", "1");
      put(channel, "/registry/pods/shop/a", "12345");
      put(channel, "/registry/health", "1");
      put(channel, "greeting", "1");
      put(channel, "/registry/example.com/widgets/shop/a", "1");
      var history = HistoryGrpc.newBlockingStub(channel);

      var pods = history.resources(HistoryResourcesRequest.getDefaultInstance()).getResources(0);
      var parts =
          history.resources(
              HistoryResourcesRequest.newBuilder().setPrefix(bytes("/registry/pods/")).build());

      assertThat(pods.getPrefix()).isEqualTo(bytes("/registry/pods/"));
      assertThat(pods.getBytes()).isEqualTo(24 + 21 + 10);
      assertThat(pods.getOldBytes()).isEqualTo(64 + 21 + 1);
      assertThat(pods.getWrites()).isEqualTo(3);
      assertThat(history.resources(HistoryResourcesRequest.getDefaultInstance()).getResourcesList())
          .extracting(resource -> resource.getPrefix().toStringUtf8() + " " + resource.getKeys())
          .containsExactly(
              "/registry/pods/ 2", "/registry/example.com/widgets/ 1", "/registry/ 1", " 1");
      assertThat(parts.getResourcesList())
          .extracting(resource -> resource.getPrefix().toStringUtf8())
          .containsExactly("/registry/pods/default/", "/registry/pods/shop/");
      channel.shutdownNow();
    }
  }

  private static ClientInterceptor login(ManagedChannel channel, String name) {
    String token =
        AuthGrpc.newBlockingStub(channel)
            .authenticate(AuthenticateRequest.newBuilder().setName(name).setPassword("p").build())
            .getToken();
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }

  /** Enables authentication with two users: root, and a user that may read only the given range. */
  private static void addReader(ManagedChannel channel, String from, String to) {
    var auth = AuthGrpc.newBlockingStub(channel);
    for (String name : List.of("root", "reader")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("p").build());
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    var permission = AuthRoleGrantPermissionRequest.newBuilder().setName("reader");
    permission.getPermBuilder().setKey(bytes(from)).setRangeEnd(bytes(to));
    var _ = auth.roleGrantPermission(permission.build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  @Test
  void lookupByShortNameRequiresPermissionOnlyForFullKey() throws Exception {
    try (EmbeddedRowan server = SingleServer.start(directory, "--bcrypt-cost=4")) {
      ManagedChannel channel = connect(server);
      put(channel, "/registry/deployments/shop/web", "here");
      addReader(channel, "/registry/", "/registry0");
      channel.shutdownNow();
      String url = "--endpoints=" + server.clientUrl();

      Output found = run("show", "deployments/shop/web", "--user=reader:p", url);
      Output missing = run("show", "deployments/shop/api", "--user=reader:p", url);
      Output rejected = run("show", "/other", "--user=reader:p", url);

      assertThat(found.err()).isEmpty();
      assertThat(found.out()).isEqualTo("here\n");
      assertThat(missing.err())
          .startsWith("rowan: /registry/deployments/shop/api did not exist at that time");
      assertThat(rejected.err()).contains("permission denied");
    }
  }

  @Test
  void historyRequiresSamePermissionsAsRangeRequest() throws Exception {
    try (EmbeddedRowan server = SingleServer.start(directory, "--bcrypt-cost=4")) {
      ManagedChannel channel = connect(server);
      put(channel, "a/1", "");
      put(channel, "b/1", "");
      addReader(channel, "a/", "a0");
      var reader = HistoryGrpc.newBlockingStub(channel).withInterceptors(login(channel, "reader"));
      var own =
          HistoryRangeRequest.newBuilder().setKey(bytes("a/")).setRangeEnd(bytes("a0")).build();

      assertThat(reader.range(own).getRowsCount()).isEqualTo(1);
      assertThatThrownBy(() -> reader.range(own.toBuilder().setRangeEnd(bytes("b0")).build()))
          .hasMessageContaining("permission denied");
      assertThatThrownBy(() -> HistoryGrpc.newBlockingStub(channel).range(own))
          .hasMessageContaining("user name is empty");
      assertThat(reader.resources(HistoryResourcesRequest.getDefaultInstance()).getResourcesList())
          .extracting(resource -> resource.getPrefix().toStringUtf8())
          .containsExactly("a/");
      channel.shutdownNow();
    }
  }
}
