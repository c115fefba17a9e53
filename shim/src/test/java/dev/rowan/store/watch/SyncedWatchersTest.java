package dev.rowan.store.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.net.grpc.TestCall;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.watch.Watcher.WatchOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SyncedWatchersTest {
  private final SyncedWatchers synced = new SyncedWatchers(new KeyIndex().view());
  private final WatchStream stream =
      new WatchStream(new TestCall<>(), 1 << 20, MemoryPool.ofProcess());

  @Test
  void lookupFindsSingleKeyAndRangeWatchers() {
    Watcher key = add("b", "");
    Watcher range = add("a", "c");
    Watcher open = add("b", "\0");
    add("a", "");
    add("a", "b");

    assertThat(watchersOf("b")).containsExactlyInAnyOrder(key, range, open);
    assertThat(watchersOf("x")).containsExactly(open);
  }

  @Test
  void watchersOfTheSameRangeAreRemovedIndependently() {
    for (String rangeEnd : List.of("", "c")) {
      Watcher first = add("a", rangeEnd);
      Watcher second = add("a", rangeEnd);
      assertThat(watchersOf("a")).containsExactly(first, second);

      synced.remove(first);
      assertThat(watchersOf("a")).containsExactly(second);
      assertThat(first.synced()).isFalse();
      assertThat(second.synced()).isTrue();

      synced.remove(second);
      assertThat(watchersOf("a")).isEmpty();
      assertThat(synced.size()).isZero();
    }
  }

  @Test
  void previousValuesAreNeededOnlyWhileAWatcherRequestsThem() {
    add("a", "");
    assertThat(synced.wantPrevious()).isFalse();

    Watcher wanting = add("a", "", true);
    assertThat(synced.wantPrevious()).isTrue();

    synced.remove(wanting);
    assertThat(synced.wantPrevious()).isFalse();
  }

  @Test
  void removingAllWatchersReturnsThemAndEmptiesTheSet() {
    Watcher key = add("a", "", true);
    Watcher range = add("a", "c");
    Watcher other = add("b", "\0");

    assertThat(synced.removeAll()).containsExactlyInAnyOrder(key, range, other);

    assertThat(List.of(key, range, other)).noneMatch(Watcher::synced);
    assertThat(watchersOf("a")).isEmpty();
    assertThat(synced.size()).isZero();
    assertThat(synced.wantPrevious()).isFalse();
  }

  private Watcher add(String key, String rangeEnd) {
    return add(key, rangeEnd, false);
  }

  private Watcher add(String key, String rangeEnd, boolean previous) {
    KeyRange range = KeyRange.of(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(rangeEnd));
    var options = new WatchOptions(true, true, previous, false, false);
    Watcher watcher = new Watcher(stream, 0, range, options, 1);
    synced.add(watcher);
    return watcher;
  }

  private List<Watcher> watchersOf(String key) {
    List<Watcher> found = new ArrayList<>();
    synced.forEach(ByteString.copyFromUtf8(key), found::add);
    return found;
  }
}
