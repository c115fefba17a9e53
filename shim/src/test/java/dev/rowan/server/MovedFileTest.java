package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.harness.Suite;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.commit.SmallStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a running store whose SQLite file is moved to another path. */
@Suite.Ci
class MovedFileTest {
  @TempDir Path directory;

  @Test
  void serverIsNotReadyUntilFileIsMovedBack() throws Exception {
    List<String> flags = List.of("--data-dir=" + directory);
    ServerConfig config = ((Invocation.Serve) CommandLine.parse(flags, Map.of(), false)).config();
    Path file = directory.resolve("rowan.db");
    try (LocalStore server = LocalStore.open(new DatabaseMode(config, List::of), config)) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.local().channel());
      var _ = kv.put(SmallStore.request("a", "1").build());

      Path moved = Files.move(file, directory.resolve("moved"));
      assertThatThrownBy(() -> kv.put(SmallStore.request("a", "2").build()))
          .hasMessageContaining("request timed out");
      await().until(() -> !server.isReady());

      Files.move(moved, file);
      await().until(server::isReady);
      assertThat(kv.put(SmallStore.request("b", "1").build()).hasHeader()).isTrue();
    }
  }
}
