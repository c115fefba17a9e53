package dev.rowan.store.watch;

import static dev.rowan.store.watch.WatchClient.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests watchers that catch up on a revision that deleted very many keys. */
class LargeRevisionTest {
  private static final int TXN_PUTS = 1_000;

  @TempDir Path directory;
  private SmallHub hub;

  @BeforeEach
  void open() throws Exception {
    hub = new SmallHub(directory, Duration.ofHours(1));
  }

  @AfterEach
  void close() {
    hub.close();
  }

  /** Writes keys and deletes them together, and returns the revision of the deletion. */
  private long putAndDelete(int keys, String suffix) {
    for (int first = 0; first < keys; first += TXN_PUTS) {
      var txn = TxnRequest.newBuilder();
      for (int i = first; i < first + TXN_PUTS; i++) {
        txn.addSuccess(SmallStore.op(SmallStore.request("k" + i + suffix, "")));
      }
      hub.store.run(new Command.Txn(txn.build()));
    }
    var all = SmallStore.deletion("k").toBuilder().setRangeEnd(ByteString.copyFromUtf8("l"));
    return hub.store.run(new Command.DeleteRange(all.build())).getHeader().getRevision();
  }

  @Test
  void watchersThatTakeTurnsEachReceiveTheWholeRevision() {
    int keys = UnsentEvents.EVENTS_MAX + TXN_PUTS;
    long deletion = putAndDelete(keys, "");
    List<WatchClient> clients = List.of(hub.client(), hub.client(), hub.client());

    clients.forEach(client -> client.create(range("k", "l").setStartRevision(deletion)));
    clients.forEach(client -> client.requestResponses(1));

    for (WatchClient client : clients) {
      assertThat(client.take().getEventsCount()).isEqualTo(keys);
    }
  }

  @Test
  void deletedKeysThatExceedTheMemoryCancelOnlyWatchersThatNeedThemAll() {
    int keys = 4 * TXN_PUTS;
    long deletion = putAndDelete(keys, "-".repeat(2 * SmallHub.EVENT_BYTES_MAX / keys));
    WatchClient wide = hub.client();
    WatchClient narrow = hub.client();

    wide.create(range("k", "l").setStartRevision(deletion));
    narrow.create(range("k0", "k1").setStartRevision(deletion));

    WatchResponse end = wide.next();
    assertThat(end.getCanceled()).isTrue();
    assertThat(end.getCompactRevision()).isEqualTo(deletion + 1);
    assertThat(end.getCancelReason()).contains("memory");
    assertThat(narrow.next().getEventsCount()).isOne();
  }
}
