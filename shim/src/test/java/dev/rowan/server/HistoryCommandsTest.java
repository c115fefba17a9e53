package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.cli.Main;
import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.PutRequest;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Manifests as users of {@code rowan deleted} get them. */
class HistoryCommandsTest {
  private static final String SETTINGS = "/registry/configmaps/shop/settings";
  private static final String PASSWORD = "/registry/secrets/shop/password";

  @TempDir Path folder;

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
  void allThatIsKnownComesBackWithoutATimeAndTheRestIsNoted() throws Exception {
    try (EmbeddedRowan server = SingleServer.start(folder, "--history-retention=1h")) {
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

      assertThat(before.err()).contains("no deleted object of /registry/ is missing now");
      assertThat(deleted.out()).contains("kind: ConfigMap", "colour: red");
      assertThat(deleted.err()).startsWith("rowan: Left out").contains("encrypted with aescbc");
      assertThat(deleted.status()).isZero();
    }
  }
}
