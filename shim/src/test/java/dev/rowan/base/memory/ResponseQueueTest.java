package dev.rowan.base.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ResponseQueueTest {
  private static final long MIB = 1 << 20;

  private final MemoryPool pool = Pools.of(200, 64);
  private final ResponseQueue queue = pool.responses();
  private final List<Reservation> started = new ArrayList<>();

  private Reservation reserve(long bytes) {
    Reservation response = queue.reservation();
    assertThat(queue.tryReserve(response, bytes)).isTrue();
    return response;
  }

  @Test
  void responsesStartInOrderAsMemoryIsReturned() {
    Reservation first = reserve(30 * MIB);
    queue.await(40 * MIB, started::add);
    queue.await(10 * MIB, started::add);
    assertThat(started).isEmpty();
    assertThat(queue.tryReserve(queue.reservation(), MIB)).as("overtakes").isFalse();

    first.close();
    assertThat(started).extracting(Reservation::bytes).containsExactly(40 * MIB);

    started.getFirst().close();
    assertThat(started.getLast().bytes()).isEqualTo(10 * MIB);
  }

  @Test
  void responseWaitsUntilEarlierOnesHaveBeenRead() {
    pool.add(Account.NETWORK, 30 * MIB);
    queue.await(queue.bytesMax(), started::add);
    assertThat(started).isEmpty();
    assertThat(queue.unreadBytesMax()).isEqualTo(8 * MIB);

    pool.add(Account.NETWORK, -22 * MIB);

    assertThat(started).hasSize(1);
  }

  @Test
  void smallResponsePassesLargeOnesUntilTheNetworkIsFull() {
    pool.add(Account.NETWORK, 48 * MIB);
    queue.await(MIB, started::add);

    reserve(1_000).close();
    pool.add(Account.NETWORK, 16 * MIB);

    assertThat(queue.maySend(1_000)).isFalse();
  }

  @Test
  void waitingResponseStartsWithLessIfTheIndexHasGrown() {
    Reservation first = reserve(30 * MIB);
    queue.await(40 * MIB, started::add);
    pool.set(Account.INDEX, pool.indexBytesMax());

    first.close();

    assertThat(started).extracting(Reservation::bytes).containsExactly(pool.min(Account.RESPONSES));
  }

  @Test
  void longQueueOfResponsesThatEndAtOnceIsDrained() {
    Reservation first = reserve(40 * MIB);
    for (int i = 0; i < 100_000; i++) {
      queue.await(40 * MIB, Reservation::close);
    }

    first.close();

    assertThat(pool.used(Account.RESPONSES)).isZero();
    reserve(40 * MIB).close();
  }
}
