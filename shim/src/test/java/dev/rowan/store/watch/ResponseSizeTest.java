package dev.rowan.store.watch;

import static dev.rowan.store.watch.WatchClient.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.store.apply.Change;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that watch responses are no larger than etcd's. etcd sends each revision in a separate
 * response.
 */
class ResponseSizeTest {
  private static final int KEYS = 20;
  private static final int LARGE_BYTES = 1_000_000;

  @TempDir Path directory;
  private SmallHub hub;
  private SmallStore store;
  private WatchClient client;

  @BeforeEach
  void open() throws Exception {
    hub = new SmallHub(directory, Duration.ofHours(1));
    store = hub.store;
    client = hub.client();
  }

  @AfterEach
  void close() {
    hub.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 5_000, 200_000, LARGE_BYTES})
  void deletionsInOneCommitAreSplitAtRevisionBoundaries(int valueBytes) {
    fill(valueBytes);
    long created = client.create(range("k", "l").setPrevKv(true));
    client.requestResponses(WatchClient.ALL);

    List<Change> commit = new ArrayList<>();
    store.listen((_, changes) -> commit.addAll(changes));
    deleteEach();
    hub.hub.committed(store.view(), commit);

    takeDeletions(created, valueBytes);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 5_000, 200_000, LARGE_BYTES})
  void missedDeletionsAreSplitAtRevisionBoundaries(int valueBytes) {
    fill(valueBytes);
    long created = client.create(range("k", "l").setPrevKv(true));

    deleteEach();
    client.requestResponses(WatchClient.ALL);

    takeDeletions(created, valueBytes);
  }

  @Test
  void oversizedPreviousValuesCancelOnlyWatchersThatRequestThem() {
    fill(LARGE_BYTES);
    WatchClient plain = hub.client();
    WatchClient narrow = hub.client();
    long created = client.create(range("k", "l").setPrevKv(true));
    plain.create(range("k", "l"));
    narrow.create(range("k10", "").setPrevKv(true));

    store.delete("k11");
    var all = SmallStore.deletion("k").toBuilder().setRangeEnd(ByteString.copyFromUtf8("l"));
    store.run(new Command.DeleteRange(all.build()));

    assertThat(client.next().getEvents(0).getKv().getModRevision()).isEqualTo(created + 1);
    WatchResponse end = client.next();
    assertThat(end.getCanceled()).isTrue();
    assertThat(end.getCompactRevision()).isEqualTo(created + 3);
    assertThat(end.getCancelReason()).contains("memory");
    plain.requestResponses(WatchClient.ALL);
    assertThat(plain.takeEvents(KEYS)).hasSize(KEYS);
    assertThat(narrow.next().getEvents(0).getPrevKv().getValue().size()).isEqualTo(LARGE_BYTES);
  }

  private void fill(int valueBytes) {
    for (int i = 0; i < KEYS; i++) {
      store.put("k" + (10 + i), "x".repeat(valueBytes));
    }
  }

  private void deleteEach() {
    for (int i = 0; i < KEYS; i++) {
      store.delete("k" + (10 + i));
    }
  }

  private void takeDeletions(long after, int valueBytes) {
    List<Long> revisions = new ArrayList<>();
    while (revisions.size() < KEYS) {
      WatchResponse response = client.take();
      assertThat(response.getSerializedSize())
          .isLessThan(Math.max(valueBytes, WatchStream.MERGED_BYTES_MAX) + 200);
      for (var event : response.getEventsList()) {
        assertThat(event.getPrevKv().getValue().size()).isEqualTo(valueBytes);
        revisions.add(event.getKv().getModRevision());
      }
    }
    assertThat(revisions)
        .isEqualTo(LongStream.rangeClosed(after + 1, after + KEYS).boxed().toList());
  }
}
