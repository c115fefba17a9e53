package dev.rowan.store.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest.FilterType;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.apply.Change;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs random writes against watchers that read at random times, and checks that each watcher
 * receives every event in its range exactly once and in order. To reproduce a run, pass {@code
 * -Drowan.seed=} with the seed that it printed; thread scheduling may still differ.
 */
@Suite.Seeds
class WatchHubRandomTest {
  private static final long SEED = Seed.get();
  private static final String KEYS = "abcdef";

  @TempDir Path directory;
  private final Random random = new Random(SEED);
  private final List<Written> history = new ArrayList<>();

  /** A change and the key's previous value. */
  private record Written(Change change, KeyValue previous) {}

  private record Watch(WatchClient client, WatchCreateRequest request, long startRevision) {}

  @Test
  void everyWatcherReceivesItsEventsExactlyOnceInOrder() throws Exception {
    try (SmallHub hub = new SmallHub(directory, Duration.ofMinutes(10))) {
      var listener = new Listener(hub);
      hub.store.listen(listener::committed);
      List<CompletableFuture<?>> writes = new ArrayList<>();
      List<Watch> watches = new ArrayList<>();
      for (int step = 0; step < 1_000; step++) {
        writes.add(hub.store.sequencer.submit(new Command.Txn(write(step))));
        if (step % 40 == 0) {
          watches.add(watch(hub.client()));
          // Wait for the last write, so that the writes are spread over several batches.
          SmallStore.await(writes.getLast());
        }
        watches.get(random.nextInt(watches.size())).client.requestResponses(1 + random.nextInt(3));
      }
      writes.forEach(SmallStore::await);

      for (Watch watch : watches) {
        List<String> expected = expected(watch);
        watch.client.requestResponses(WatchClient.ALL);
        assertThat(watch.client.takeEvents(expected.size()))
            .as("%s from %s", watch.request, watch.startRevision)
            .isEqualTo(expected);
      }
      assertThat(watches).allMatch(watch -> watch.client.idle());
    }
  }

  /**
   * Forwards commits to the hub. Some commits are reported as store reloads instead, so the hub
   * doesn't receive their changes. Runs on the sequencer thread.
   */
  private final class Listener {
    private final SmallHub hub;
    private final Random random = new Random(SEED);
    private final Map<ByteString, KeyValue> newest = new HashMap<>();

    Listener(SmallHub hub) {
      this.hub = hub;
    }

    void committed(KeyIndexView view, List<Change> changes) {
      for (Change change : changes) {
        KeyValue previous = newest.put(change.kv().getKey(), change.kv());
        history.add(
            new Written(change, previous == null ? KeyValue.getDefaultInstance() : previous));
      }
      if (random.nextInt(20) == 0) {
        hub.hub.reloaded(view);
      } else {
        hub.hub.committed(view, changes);
      }
    }
  }

  private TxnRequest write(int step) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < KEYS.length(); i++) {
      String key = KEYS.substring(i, i + 1);
      switch (random.nextInt(12)) {
        case 0, 1 -> txn.addSuccess(SmallStore.op(SmallStore.request(key, "" + step)));
        case 2 ->
            txn.addSuccess(RequestOp.newBuilder().setRequestDeleteRange(SmallStore.deletion(key)));
        default -> {}
      }
    }
    return txn.build();
  }

  private Watch watch(WatchClient client) {
    int from = random.nextInt(KEYS.length());
    String rangeEnd =
        switch (random.nextInt(3)) {
          case 0 -> "";
          case 1 -> "\0";
          default -> "z";
        };
    WatchCreateRequest.Builder request =
        WatchClient.range(KEYS.substring(from, from + 1), rangeEnd)
            .setPrevKv(random.nextBoolean())
            .setStartRevision(random.nextInt(3));
    if (random.nextInt(4) == 0) {
      request.addFilters(random.nextBoolean() ? FilterType.NOPUT : FilterType.NODELETE);
    }
    long current = client.create(request);
    long start = request.getStartRevision();
    return new Watch(client, request.build(), start == 0 ? current + 1 : start);
  }

  private List<String> expected(Watch watch) {
    KeyRange range = KeyRange.of(watch.request.getKey(), watch.request.getRangeEnd());
    return history.stream()
        .filter(written -> written.change.revision() >= watch.startRevision)
        .filter(written -> range.contains(written.change.kv().getKey().toByteArray()))
        .filter(written -> !watch.request.getFiltersList().contains(filter(written.change)))
        .map(written ->
            WatchClient.text(
                written.change.kv(),
                watch.request.getPrevKv() ? written.previous : KeyValue.getDefaultInstance()))
        .toList();
  }

  private static FilterType filter(Change change) {
    return change.deletion() ? FilterType.NODELETE : FilterType.NOPUT;
  }
}
