package dev.rowan.server;

import static dev.rowan.server.Commands.run;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import com.google.protobuf.ByteString;
import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.proto.authpb.Permission;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.server.Commands.Output;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the history commands from a user's point of view, in particular the manifests that {@code
 * rowan deleted} prints.
 */
class HistoryCommandsTest {
  private static final String SETTINGS = "/registry/configmaps/shop/settings";
  private static final String PASSWORD = "/registry/secrets/shop/password";

  @TempDir Path directory;

  private static void put(ManagedChannel channel, String key, String value) {
    var _ =
        KVGrpc.newBlockingStub(channel)
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFromUtf8(value))
                    .build());
  }

  private static void delete(ManagedChannel channel, String key) {
    var _ =
        KVGrpc.newBlockingStub(channel)
            .deleteRange(
                DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  @Test
  void deletedCommandPrintsManifestsAndReportsEncryptedObjects() throws Exception {
    try (EmbeddedRowan server = SingleServer.start(directory, "--history-retention=1h")) {
      URI url = server.clientUrl();
      ManagedChannel channel =
          Grpc.newChannelBuilder(
                  url.getHost() + ":" + url.getPort(), InsecureChannelCredentials.create())
              .build();
      put(
          channel,
          SETTINGS,
          """
          {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings",
           "namespace": "shop"}, "data": {"colour": "red"}}\
          """);
      put(channel, PASSWORD, "k8s:enc:aescbc:v1:key1:0123456789abcdef");
      Output before = run("deleted", "--output", "manifest", "--endpoints=" + url);
      delete(channel, SETTINGS);
      delete(channel, PASSWORD);
      channel.shutdownNow();

      Output deleted = run("deleted", "--output", "manifest", "--endpoints=" + url);

      assertThat(before.err()).contains("no deleted object of /registry/ is still missing");
      assertThat(deleted.out()).contains("kind: ConfigMap", "colour: red");
      assertThat(deleted.err()).startsWith("rowan: Left out").contains("encrypted with aescbc");
      assertThat(deleted.status()).isZero();
    }
  }

  @Test
  void deletedCommandReportsPrefixesExcludedFromHistory() throws Exception {
    withServer(
        (channel, at) -> {
          for (String name : List.of("settings", "kube-root-ca.crt")) {
            put(
                channel,
                "/registry/configmaps/shop/" + name,
                """
                {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "%s", "namespace": "shop"}}
                """
                    .formatted(name));
            delete(channel, "/registry/configmaps/shop/" + name);
          }
          var _ =
              KVGrpc.newBlockingStub(channel)
                  .compact(CompactionRequest.newBuilder().setRevision(5).setPhysical(true).build());

          assertThat(run("deleted", "-n", "shop", "-o", "manifest", at).err().lines())
              .containsExactly(
                  "rowan: Left out, because the history doesn't keep compacted keys with this prefix (--history-exclude):",
                  "    /registry/secrets/",
                  "rowan: Kubernetes generates these automatically: 1 ConfigMap",
                  "rowan: objects in the manifests: 1. Left out, apart from those that Kubernetes generates: 1, where a whole prefix counts as one",
                  "rowan: apply the manifests with kubectl apply --server-side. Then run:",
                  "    rowan deleted --namespace=shop --output=ownership --show-secrets "
                      + at
                      + " | kubectl replace -f -");
          assertThat(run("deleted", "secrets", "-n", "shop", "-o", "manifest", at).err())
              .contains("--history-exclude");
        },
        "--history-exclude=/registry/events/,/registry/secrets/");
  }

  /** Runs a test against a server that retains history. */
  private void withServer(BiConsumer<ManagedChannel, String> test, String... flags)
      throws Exception {
    try (EmbeddedRowan server =
        SingleServer.start(directory, ObjectArrays.concat("--history-retention=1h", flags))) {
      URI url = server.clientUrl();
      ManagedChannel channel =
          Grpc.newChannelBuilder(
                  url.getHost() + ":" + url.getPort(), InsecureChannelCredentials.create())
              .build();
      try {
        test.accept(channel, "--endpoints=" + url);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void failedLookupByNameReportsSpecificReason() throws Exception {
    withServer((channel, at) -> {
      put(channel, "/tenant1/namespaces/shop", "{}");
      put(channel, "/tenant1/deployments/shop/web", "kept");
      String tenant = "--etcd-prefix=/tenant1";

      assertThat(run("show", "deploy", "web", "-n", "shop", tenant, at).out()).isEqualTo("kept\n");
      assertThat(run("show", "deploy/web", "-n", "shop", tenant, "--at=2", at).err())
          .contains("did not exist at that time");
      assertThat(run("show", "deploy/web", "-n", "shop", at).err())
          .contains("add --etcd-prefix /tenant1/")
          .doesNotContain("did not exist");
      assertThat(run("show", "deplyo/web", "-n", "shop", tenant, at).err())
          .contains("doesn't know a Kubernetes resource \"deplyo\"")
          .doesNotContain("did not exist");
      assertThat(run("show", "deploy/web", tenant, at).err())
          .contains("These keys have that name: /tenant1/deployments/shop/web");
      assertThat(run("deleted", "-n", "shpo", tenant, at).err())
          .contains("in namespace shpo", "doesn't know this namespace");
    });
  }

  @Test
  void undeleteNeedsExplicitFlagsToWriteOrOverwriteKeys() throws Exception {
    withServer((channel, at) -> {
      put(channel, "/config/a", "one");
      put(channel, "/config/b", "two");
      delete(channel, "/config/a");
      put(channel, "/config/b", "newer");
      put(channel, "/config/c", "later");

      Output plan = run("undelete", "/config/", "--at=3", at);
      assertThat(plan.out())
          .containsSubsequence("create", "/config/a", "skip", "/config/b", "--overwrite");
      assertThat(plan.status()).isZero();
      assertThat(run("show", "/config/a", at).status()).isOne();

      assertThat(run("undelete", "/config/", "--at=3", "--write", at).status()).isOne();
      assertThat(run("show", "/config/", at).out()).containsSubsequence("one", "newer", "later");

      assertThat(run("undelete", "/config/", "--at=3", "--write", "--overwrite", at).status())
          .isZero();
      assertThat(run("show", "/config/", at).out()).containsSubsequence("one", "two", "later");
    });
  }

  @Test
  void sinceBeforeTheHistoryRestoresOnlyDeletionsThatItHasRecorded() throws Exception {
    withServer(
        (channel, at) -> {
          put(channel, "/config/untimed", "one");
          delete(channel, "/config/untimed");
          assertThat(run("undelete", "/config/", "--since=2h", at).err()).contains("no timestamps");
        },
        "--history-retention=0s");

    withServer((channel, at) -> {
      put(channel, "/config/recorded", "two");
      delete(channel, "/config/recorded");

      Output plan = run("undelete", "/config/", "--since=2h", at);

      assertThat(plan.out()).contains("/config/recorded").doesNotContain("untimed");
      assertThat(plan.err()).contains("Beginning there");
    });
  }

  @Test
  void undeleteKeepsLeaseUnlessAskedToDropIt() throws Exception {
    withServer((channel, at) -> {
      var leases = LeaseGrpc.newBlockingStub(channel);
      var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build());
      var _ =
          KVGrpc.newBlockingStub(channel)
              .put(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("lock"))
                      .setLease(7)
                      .build());
      delete(channel, "lock");

      assertThat(run("undelete", "lock", "--write", at).status()).isZero();
      assertThat(run("show", "lock", "-o", "json", at).out()).contains("\"lease\":7");

      var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build());
      assertThat(run("undelete", "lock", "--write", at).out())
          .contains("its lease no longer exists");
      assertThat(run("undelete", "lock", "--write", "--without-lease", at).status()).isZero();
      assertThat(run("show", "lock", "-o", "json", at).out()).contains("\"lease\":0");
    });
  }

  @Test
  void undeleteReportsPermissionDeniedOnWrite() throws Exception {
    withServer((channel, at) -> {
      put(channel, SETTINGS, "one");
      delete(channel, SETTINGS);
      var auth = AuthGrpc.newBlockingStub(channel);
      for (String name : List.of("root", "reader")) {
        auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("p").build());
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
      }
      ByteString zero = ByteString.copyFromUtf8("\0");
      auth.roleGrantPermission(
          AuthRoleGrantPermissionRequest.newBuilder()
              .setName("reader")
              .setPerm(Permission.newBuilder().setKey(zero).setRangeEnd(zero))
              .build());
      auth.authEnable(AuthEnableRequest.getDefaultInstance());

      Output denied = run("undelete", "configmaps/shop/settings", "--write", "--user=reader:p", at);

      assertThat(denied.err()).contains("writing " + SETTINGS, "permission denied");
      assertThat(denied.status()).isOne();
    });
  }
}
