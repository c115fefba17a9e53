package dev.rowan.store.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.RowId;
import dev.rowan.net.grpc.TestCall;
import dev.rowan.store.index.KeyIndex;
import org.junit.jupiter.api.Test;

class UnsentEventsTest {
  @Test
  void cacheLimitIsSharedByAllWatchers() {
    KeyIndex index = new KeyIndex();
    for (int revision = 1; revision <= UnsentEvents.EVENTS_MAX; revision++) {
      index.put(new byte[] {1}, RowId.of(revision, 0), 0, 0);
    }
    index.publish(UnsentEvents.EVENTS_MAX, -1, 1);
    Watcher first = watcher();
    Watcher second = watcher();
    MissedEvents all =
        MissedEvents.find(
            index.view(), first, 1, UnsentEvents.EVENTS_MAX, Integer.MAX_VALUE, () -> false);
    MissedEvents one =
        MissedEvents.find(index.view(), second, 1, 1, Integer.MAX_VALUE, () -> false);
    UnsentEvents unsent = new UnsentEvents();

    unsent.keep(first, all);
    unsent.keep(second, one);
    assertThat(unsent.take(second)).isNull();
    assertThat(unsent.take(first)).isSameAs(all);

    unsent.keep(second, one);
    assertThat(unsent.take(second)).isSameAs(one);
  }

  static Watcher watcher() {
    var options = new Watcher.WatchOptions(true, true, false, false, false);
    return new Watcher(
        new WatchStream(new TestCall<>(), 1 << 20, MemoryPool.ofProcess()),
        0,
        KeyRange.all(),
        options,
        1);
  }
}
