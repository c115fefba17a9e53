package dev.rowan.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.PoolSize;
import dev.rowan.base.memory.Pools;
import dev.rowan.base.memory.Reservation;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ConnectionMemoryTest {
  private static final long MIB = 1 << 20;

  private final MemoryPool pool = Pools.of(32, 16);
  private final ConnectionCuts cuts = new ConnectionCuts(pool);
  private final EmbeddedChannel large = frozen();
  private final EmbeddedChannel small = frozen();
  private final ConnectionMemory ofLarge = cuts.track(large);
  private final ConnectionMemory ofSmall = cuts.track(small);
  private final List<Reservation> started = new ArrayList<>();

  private static EmbeddedChannel frozen() {
    var channel = new EmbeddedChannel();
    channel.freezeTime();
    return channel;
  }

  /** Lets enough time pass to detect a stall, and runs an action in each period. */
  private void pass(Runnable eachPeriod) {
    for (int i = 0; i <= ConnectionMemory.SLOW_PERIODS_MAX; i++) {
      eachPeriod.run();
      for (EmbeddedChannel channel : List.of(large, small)) {
        channel.advanceTimeBy(ConnectionMemory.CHECK_PERIOD.toNanos(), TimeUnit.NANOSECONDS);
        channel.runPendingTasks();
      }
    }
  }

  @Test
  void stalledClientStaysConnectedUntilItKeepsAnotherWaiting() {
    ofLarge.add(9 * MIB);
    ofSmall.add(MIB);
    pass(() -> {});
    assertThat(large.isOpen()).isTrue();

    pool.responses().await(8 * MIB, started::add);
    pass(() -> {});

    assertThat(large.isOpen()).isFalse();
    assertThat(small.isOpen()).isTrue();
    assertThat(started).hasSize(1);
    ofLarge.add(-9 * MIB);
    assertThat(pool.used(Account.NETWORK)).isEqualTo(MIB);
  }

  @Test
  void clientThatReadsStaysConnectedAlthoughItHoldsTheMost() {
    ofLarge.add(10 * MIB);
    ofSmall.add(7 * MIB);
    pool.responses().await(8 * MIB, started::add);

    pass(() -> ofLarge.add(-MIB / 4));

    assertThat(large.isOpen()).isTrue();
    assertThat(small.isOpen()).isFalse();
  }

  @Test
  void requestThatStopsArrivingCountsAsAStall() {
    ofLarge.addIncomplete(13 * MIB);
    pass(() -> ofLarge.addIncomplete(MIB / 4));
    assertThat(large.isOpen()).isTrue();

    pass(() -> {});

    assertThat(large.isOpen()).isFalse();
  }

  @Test
  void connectionWithTheMostCallsIsClosedIfTheyExceedThePool() {
    ofSmall.add(12 * MIB);
    while (pool.free(Account.CALLS) > MIB) {
      ofLarge.callOpened();
    }

    while (pool.free(Account.CALLS) >= 0) {
      ofSmall.callOpened();
    }
    large.runPendingTasks();
    small.runPendingTasks();

    assertThat(large.isOpen()).isFalse();
    assertThat(small.isOpen()).isTrue();
    assertThat(pool.used(Account.CALLS)).isLessThan(2 * MIB);
  }

  @Test
  void smallAllocationsAreCountedLazilyAndReleasedOnClose() {
    ofLarge.add(100);
    assertThat(pool.used(Account.NETWORK)).isZero();

    ofLarge.add(MIB);
    assertThat(pool.used(Account.NETWORK)).isEqualTo(MIB + 100);

    var _ = large.close();
    assertThat(pool.used(Account.NETWORK)).isZero();
  }

  @Test
  void responseIsCountedOnceFromItsStartUntilItIsRead() {
    ofLarge.addPending(9 * MIB);
    ofLarge.addResponseFrame(4 << 20);
    assertThat(pool.used(Account.NETWORK)).isEqualTo(9 * MIB);

    ofLarge.addResponseFrame(5 << 20);
    ofLarge.flushed(9 * MIB);
    large.runPendingTasks();

    assertThat(pool.used(Account.NETWORK)).isEqualTo(9 * MIB);
  }

  @Test
  void responseThatIsDroppedBeforeItsFramesIsReleased() {
    ofLarge.addPending(6 * MIB);

    ofLarge.flushed(6 * MIB);
    large.runPendingTasks();

    assertThat(pool.used(Account.NETWORK)).isZero();
  }

  @Test
  void stalledRequestIsCutBeforeItLeavesNoRoomForOthers() {
    var roomy = new MemoryPool(new PoolSize(32 * MIB, 22 * MIB, 0));
    ConnectionCuts roomyCuts = new ConnectionCuts(roomy);
    ConnectionMemory stalled = roomyCuts.track(large);
    ConnectionMemory prompt = roomyCuts.track(small);
    stalled.addIncomplete(4 * MIB);
    prompt.addIncomplete(MIB);
    assertThat(prompt.admitsIncomplete(MIB)).isFalse();
    prompt.addIncomplete(-MIB);

    pass(() -> {});
    prompt.addIncomplete(5 * MIB);

    assertThat(large.isOpen()).isFalse();
    assertThat(prompt.admitsIncomplete(5 * MIB)).isTrue();
  }
}
