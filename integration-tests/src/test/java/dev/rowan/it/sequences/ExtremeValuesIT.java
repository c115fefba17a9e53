package dev.rowan.it.sequences;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that a server with a small heap can print values that become far larger when rendered as
 * YAML.
 */
@Suite.Clients
class ExtremeValuesIT {
  private static String widget(String name, int numbers) {
    return "{\"apiVersion\":\"example.com/v1\",\"kind\":\"Widget\",\"metadata\":{\"name\":\"%s\"},"
            .formatted(name)
        + "\"spec\":"
        + "{\"a\":".repeat(240)
        + "["
        + "0,".repeat(numbers)
        + "0]"
        + "}".repeat(241);
  }

  @Test
  void serverSurvivesValuesThatExpandToHugeYaml() {
    try (Server server = Rowan.withHeap(256);
        Client client = server.client()) {
      var _ = client.kv().put(Requests.put("/w/huge", widget("huge", 700_000)).build());
      var _ = client.kv().put(Requests.put("/text", "a\r\nb\n").build());
      for (int i = 0; i < 40; i++) { // Each value expands to 7 MB of YAML.
        var _ = client.kv().put(Requests.put("/w/" + i, widget("w" + i, 15_000)).build());
      }
      String endpoints = "--endpoints=http://127.0.0.1:" + server.port();
      ServerProcess huge = Rowan.command(List.of("show", endpoints, "/w/huge"));
      ServerProcess text = Rowan.command(List.of("show", endpoints, "/text"));

      List<String> lines = namesAndComments(server);
      huge.awaitExit();
      text.awaitExit();

      assertThat(lines)
          .hasSize(41)
          .contains(
              "# Left out, because its YAML is larger than 8 MiB: example.com/v1 Widget huge");
      assertThat(huge.log().lines().map(line -> line.substring(0, Math.min(line.length(), 90))))
          .contains(
              "# Rowan shows this object as it is stored, because its YAML is larger than 8 MiB.");
      assertThat(text.log()).as("output to a file").endsWith("a\r\nb\n");
    }
  }

  /** Reads the manifests over a channel with gRPC's default message size limit. */
  private static List<String> namesAndComments(Server server) {
    ManagedChannel channel =
        Grpc.newChannelBuilder("127.0.0.1:" + server.port(), InsecureChannelCredentials.create())
            .build();
    try {
      List<String> lines = new ArrayList<>();
      HistoryGrpc.newBlockingStub(channel)
          .manifests(
              HistoryManifestsRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("/w/"))
                  .setRangeEnd(ByteString.copyFromUtf8("/w0"))
                  .build())
          .forEachRemaining(part ->
              part.getYaml()
                  .lines()
                  .filter(line -> line.startsWith("#") || line.startsWith("  name: "))
                  .forEach(lines::add));
      return lines;
    } finally {
      channel.shutdownNow();
    }
  }
}
