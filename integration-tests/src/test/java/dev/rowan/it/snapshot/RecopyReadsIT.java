package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the lists that a mirror relays while it copies its source again. kube-apiserver sends many
 * of them at once, because its watches have been cancelled.
 */
@Suite.Follow
final class RecopyReadsIT {
  private static final int MIRROR_HEAP_MIB = 64;
  private static final String VALUE = "v".repeat(8_000);

  /** These keys need 12 MB, so that eight such pages exceed the mirror's heap. */
  private static final int PAGE_KEYS = 1_500;

  @TempDir Path directory;

  @Test
  void concurrentLargeListsSucceedAndOversizedListIsRefused() throws IOException {
    Path sourceDirectory = Files.createDirectory(directory.resolve("source"));
    String file = Rowan.newFile();
    try (Server source = Rowan.overWithHeap("sqlite://" + sourceDirectory.resolve("db"), 1024);
        Client direct = source.client()) {
      Rowan.overWithHeap(file, MIRROR_HEAP_MIB, TakeoverIT.follow(source)).close();
      fillAndCompact(direct);
      // With its directory moved away, the source can't write a snapshot, so the copy never ends.
      Files.move(sourceDirectory, directory.resolve("moved"));

      try (Server mirror = Rowan.overWithHeap(file, MIRROR_HEAP_MIB, TakeoverIT.follow(source));
          ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor();
          Client client = mirror.client()) {
        await().until(() -> Scrape.of(mirror.port()).value("rowan_follow_incomplete") == 1);

        assertThat(
                Stream.generate(() -> CompletableFuture.supplyAsync(() -> page(mirror), readers))
                    .limit(8)
                    .toList())
            .map(CompletableFuture::join)
            .containsOnly(PAGE_KEYS);
        assertThatThrownBy(() -> client.kv().range(Requests.all().build()))
            .hasMessageStartingWith("RESOURCE_EXHAUSTED: grpc: trying to send message larger");
      }
    }
  }

  private static void fillAndCompact(Client source) {
    long revision = 0;
    for (int batch = 0; batch < 50; batch++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = 0; i < 100; i++) {
        txn.addSuccessBuilder().setRequestPut(Requests.put(batch + "/" + i, VALUE));
      }
      revision = source.kv().txn(txn.build()).getHeader().getRevision();
    }
    var _ = source.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  /** Repeats a list that timed out while waiting for the others, as it can on a busy machine. */
  private static int page(Server mirror) {
    try (Client client = mirror.client()) {
      for (int attempt = 1; ; attempt++) {
        try {
          return client.kv().range(Requests.all().setLimit(PAGE_KEYS).build()).getKvsCount();
        } catch (StatusRuntimeException e) {
          if (attempt == 4 || !e.getMessage().endsWith("etcdserver: request timed out")) {
            throw e;
          }
        }
      }
    }
  }
}
