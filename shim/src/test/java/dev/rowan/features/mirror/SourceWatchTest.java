package dev.rowan.features.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceWatch;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.request.Command;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SourceWatchTest {
  @TempDir Path directory;
  private InProcessServer source;
  private SourceClient member;

  @BeforeEach
  void start() throws Exception {
    source = InProcessServer.owner(Endpoint.parse("", directory), SmallStore.host());
    var url =
        new LiveSource(URI.create("http://source:1"), null, null, null, null, ByteString.EMPTY);
    member =
        new SourceClient(
            LiveEtcd.over(url, source.connect()), SourceClient.ANY_CLUSTER, Duration.ofMinutes(1));
  }

  @AfterEach
  void stop() {
    member.close();
    source.close();
  }

  /** Writes one revision with two events. Large values make the revision span several fragments. */
  private void write(int valueBytes) {
    String value = "v".repeat(valueBytes);
    var txn =
        TxnRequest.newBuilder()
            .addSuccess(SmallStore.op(SmallStore.request("a", value)))
            .addSuccess(SmallStore.op(SmallStore.request("b", value)));
    source.store.submit(new Command.Txn(txn.build())).join();
  }

  private void compact(long revision) {
    var request = CompactionRequest.newBuilder().setRevision(revision).build();
    source.store.submit(new Command.Compact(request)).join();
  }

  @Test
  void revisionsArriveCompleteAndInOrderWhenMemoryLimitIsExceeded() throws Exception {
    List<Long> taken = new ArrayList<>();
    try (SourceWatch watch = SourceWatch.open(member, 2, directory, true)) {
      for (int i = 0; i < 40; i++) {
        write(300_000);
      }
      while (taken.size() < 80) {
        watch
            .take(Duration.ofSeconds(1), _ -> true)
            .forEach(event -> taken.add(SourceWatch.revision(event)));
        assertThat(taken.size()).isEven();
      }
    }

    assertThat(taken).isEqualTo(LongStream.range(4, 84).map(i -> i / 2).boxed().toList());
  }

  @Test
  void oversizedResponseIsSplitAtRevisionBoundaries() throws Exception {
    write(3_000_000);
    write(3_000_000);
    List<Long> taken = new ArrayList<>();

    try (SourceWatch watch = SourceWatch.open(member, 2, directory)) {
      while (taken.size() < 4) {
        watch
            .take(Duration.ofSeconds(1), _ -> true)
            .forEach(event -> taken.add(SourceWatch.revision(event)));
        assertThat(taken.size()).isEven();
      }
    }

    assertThat(taken).containsExactly(2L, 2L, 3L, 3L);
  }

  @Test
  void revisionWithoutRoomIsReportedAfterTheEarlierOnes() {
    source.store.submit(new Command.Put(SmallStore.request("a", "").build())).join();
    write(3_000_000);
    write(3_000_000);
    List<Long> taken = new ArrayList<>();

    try (SourceWatch watch = SourceWatch.open(member, 2, directory, true)) {
      assertThatExceptionOfType(SourceWatch.TooLarge.class)
          .isThrownBy(() -> {
            while (true) {
              watch
                  .take(
                      Duration.ofSeconds(1), events -> SourceWatch.revision(events.getFirst()) < 4)
                  .forEach(event -> taken.add(SourceWatch.revision(event)));
            }
          })
          .matches(e -> e.revision == 4);
    }

    assertThat(taken).containsExactly(2L, 3L, 3L);
  }

  @Test
  void fragmentedWatchDoesNotWaitForLargeDeletion() {
    IntStream.range(0, 21_000)
        .mapToObj(i -> new Command.Put(SmallStore.request("k" + i, "").build()))
        .gather(Gatherers.windowFixed(500))
        .forEach(puts ->
            puts.stream().map(source.store::submit).toList().forEach(CompletableFuture::join));
    var all =
        DeleteRangeRequest.newBuilder().setKey(SourceClient.ALL).setRangeEnd(SourceClient.ALL);
    long revision =
        KVGrpc.newBlockingStub(source.client).deleteRange(all.build()).getHeader().getRevision();

    try (SourceWatch watch = SourceWatch.open(member, revision, directory, true)) {
      assertThatExceptionOfType(SourceWatch.TooLarge.class)
          .isThrownBy(() -> {
            while (true) {
              assertThat(watch.take(Duration.ofSeconds(1), _ -> true)).isEmpty();
            }
          })
          .matches(e -> e.revision == revision);
    }
  }

  @Test
  void watchFromCompactedRevisionReportsCompactRevision() {
    IntStream.range(0, 4).forEach(_ -> write(1));
    compact(4);

    try (SourceWatch watch = SourceWatch.open(member, 2, directory)) {
      assertThatExceptionOfType(SourceWatch.Compacted.class)
          .isThrownBy(() -> {
            while (true) {
              assertThat(watch.take(Duration.ofSeconds(1), _ -> true)).isEmpty();
            }
          })
          .matches(e -> e.compactRevision == 4);
    }
  }

  @Test
  void sourceMemberReportsCurrentAndCompactRevision() {
    IntStream.range(0, 20).forEach(_ -> write(1));
    assertThat(member.position(-1)).isEqualTo(new SourceClient.Position(21, -1));

    for (long revision : List.of(2L, 3L, 13L, 21L)) {
      compact(revision);

      assertThat(member.position(-1)).isEqualTo(new SourceClient.Position(21, revision));
    }
  }

  @Test
  void connectionIsReportedLostWhenWatchProbeFails() {
    try (SourceWatch watch = SourceWatch.open(member, 2, directory)) {
      await().during(Duration.ofMillis(300)).until(() -> !watch.isConnectionLost());

      source.stopServing();

      await().until(watch::isConnectionLost);
    }
  }

  @Test
  void watchFailsIfResponseComesFromAnotherCluster() {
    var stranger = new SourceClient(member.etcd, 1, Duration.ofMinutes(1));
    try (SourceWatch watch = SourceWatch.open(stranger, 2, directory)) {
      assertThatThrownBy(() -> watch.take(Duration.ofMinutes(1), _ -> true))
          .isInstanceOf(StatusRuntimeException.class)
          .hasMessageContaining("this store is a mirror of cluster 1");
    }
  }

  @Test
  void watchOnClosedChannelFailsWhenReadRatherThanWhenOpened() {
    var url =
        new LiveSource(URI.create("http://nobody:1"), null, null, null, null, ByteString.EMPTY);
    ManagedChannel closed = InProcessChannelBuilder.forName("nobody").directExecutor().build();
    closed.shutdownNow();
    var gone =
        new SourceClient(
            LiveEtcd.over(url, closed), SourceClient.ANY_CLUSTER, Duration.ofMinutes(1));

    try (SourceWatch watch = SourceWatch.open(gone, 2, directory)) {
      assertThatThrownBy(() -> watch.take(Duration.ofMinutes(1), _ -> true))
          .isInstanceOf(StatusRuntimeException.class);
    }
  }
}
