package dev.rowan.store.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.Pools;
import dev.rowan.harness.Seed;
import dev.rowan.telemetry.tracing.CallTrace;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FairQueueTest {
  private static final String REPORTS = "/registry/example.com/reports/";
  private static final String LEASE = "/registry/leases/kube-node-lease/a";

  private final FairQueue<Item> queue =
      new FairQueue<>(1_000, Pools.leaving(Account.QUEUES, 10_000_000), true);

  private static final class Item extends QueuedWork {
    private final String key;
    private final int bytes;

    Item(String key, int bytes) {
      super(0, CallTrace.NONE);
      this.key = key;
      this.bytes = bytes;
    }

    @Override
    ByteString key() {
      return ByteString.copyFromUtf8(key);
    }

    @Override
    public int sizeBytes() {
      return bytes;
    }

    @Override
    public boolean closed() {
      return false;
    }

    @Override
    protected void respondWithError(EtcdException error) {}
  }

  private Item add(String key, int bytes) {
    Item item = new Item(key, bytes);
    assertThat(queue.offer(item)).isEmpty();
    return item;
  }

  @Test
  void smallWritesOvertakeFloodSpreadAcrossNamespaces() {
    IntStream.range(0, 90).forEach(i -> add(REPORTS + i + "/r", 100_000));
    List<Item> small = new ArrayList<>(Stream.generate(() -> add(LEASE, 500)).limit(50).toList());
    small.add(add(REPORTS + "other/r", 500));

    assertThat(Stream.generate(queue::poll).limit(52)).containsAll(small);
  }

  @Test
  void largeWriteIsNotStarvedByStreamOfSmallWrites() {
    Item large = add(REPORTS + "a/r", 100_000);
    add(LEASE, 500);

    List<Item> taken = new ArrayList<>();
    for (int i = 0; i < 70; i++) {
      add(LEASE, 500);
      taken.add(queue.poll());
    }

    assertThat(taken).contains(large);
  }

  @Test
  void fullQueueEvictsNewestWriteToFloodedPrefix() {
    List<Item> flood = Stream.generate(() -> add(REPORTS + "a/r", 100_000)).limit(100).toList();
    Item late = new Item(REPORTS + "a/r", 100_000);

    assertThat(queue.offer(late)).containsExactly(late);
    assertThat(queue.offer(new Item(LEASE, 500))).containsExactly(flood.getLast());
  }

  @Test
  void floodOfTinyWritesIsEvictedWhenQueueIsFull() {
    List<Item> flood = Stream.generate(() -> add(REPORTS + "a/r", 10)).limit(1_000).toList();

    assertThat(queue.offer(new Item(LEASE, 500))).containsExactly(flood.getLast());
  }

  @Test
  void queueIsContendedOnlyWhenWritesTargetSeveralPrefixes() {
    add(REPORTS + "a/1", 10);
    add(REPORTS + "a/2", 10);
    assertThat(queue.isContended()).isFalse();

    add(LEASE, 10);

    assertThat(queue.isContended()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void itemsAreDequeuedExactlyOnceAndInOrderWithinEachPrefix(boolean fair) {
    Random random = new Random(Seed.get());
    var small = new FairQueue<Item>(50, Pools.leaving(Account.QUEUES, 200_000), fair);
    List<Item> model = new ArrayList<>();
    for (int step = 0; step < 20_000; step++) {
      if (random.nextInt(5) < 3) {
        Item item =
            new Item(
                "/r%s/n%s/".formatted(random.nextInt(3), random.nextInt(3)),
                1 << random.nextInt(16));
        model.add(item);
        small.offer(item).forEach(rejected -> assertThat(model.remove(rejected)).isTrue());
      } else if (random.nextInt(50) == 0) {
        assertThat(small.removeIf(item -> item.bytes > 999))
            .isEqualTo(model.removeIf(item -> item.bytes > 999));
      } else if (small.size() > 0) {
        Item taken = small.poll();
        assertThat(model.stream().filter(item -> !fair || item.key.equals(taken.key)).findFirst())
            .contains(taken);
        model.remove(taken);
      }
      assertThat(small.size()).isEqualTo(model.size()).isLessThanOrEqualTo(50);
      assertThat(small.bytes())
          .isEqualTo(model.stream().mapToLong(item -> item.bytes).sum())
          .isLessThanOrEqualTo(200_000);
    }
    assertThat(small.drain()).containsExactlyInAnyOrderElementsOf(model);
  }
}
