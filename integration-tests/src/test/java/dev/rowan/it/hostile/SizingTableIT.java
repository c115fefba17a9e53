package dev.rowan.it.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.ManyKeys;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks each row of the manual's table of memory against keys and object sizes. */
@Suite.Limits
final class SizingTableIT {
  private static final List<Integer> OBJECT_BYTES = List.of(1_000, 10_000, 1_000_000);

  @ParameterizedTest
  @ValueSource(ints = {128, 256, 512, 1024})
  @Timeout(600)
  void serverHoldsTheKeysAndListsTheObjects(int mib) throws IOException {
    List<Integer> row = row(mib);
    try (Server server =
            Rowan.startingWithMemory(mib, PostgresServer.shared().newDatabase(), ManyKeys.FLAG)
                .awaitReady();
        Client client = server.client()) {
      int keysLeft = row.getFirst();
      for (int size = 0; size < OBJECT_BYTES.size(); size++) {
        String value = "v".repeat(OBJECT_BYTES.get(size));
        for (int i = 0, objects = row.get(size + 1); i < objects; ) {
          var txn = Requests.txn();
          for (int n = 0; n < 1_000_000 / value.length() && i < objects; n++, keysLeft--) {
            txn.addSuccess(Requests.op(Requests.put(key(size, i++), value)));
          }
          var _ = client.kv().txn(txn.build());
        }
      }
      ManyKeys.put(client, keysLeft, i -> Requests.put(key(9, i), ""));

      for (int size = 0; size < OBJECT_BYTES.size(); size++) {
        var list = Requests.range(key(size, 0), key(size + 1, 0)).build();
        assertThat(client.kv().range(list).getKvsCount()).isEqualTo(row.get(size + 1));
      }
      Scrape metrics = Scrape.of(server.port());
      assertThat(
              metrics.value("rowan_index_memory_bytes")
                  / metrics.value("rowan_index_memory_max_bytes"))
          .isBetween(0.65, 0.7);
    }
  }

  private static String key(int group, int number) {
    return "/%d/%061d".formatted(group, number);
  }

  private static List<Integer> row(int mib) throws IOException {
    String line =
        Files.readAllLines(Path.of("../docs/choose.md")).stream()
            .filter(each -> each.startsWith("| " + mib + " MiB |"))
            .findFirst()
            .orElseThrow();
    return Pattern.compile("\\d+")
        .matcher(line.replace(",", ""))
        .results()
        .skip(1)
        .map(MatchResult::group)
        .map(Integer::valueOf)
        .toList();
  }
}
