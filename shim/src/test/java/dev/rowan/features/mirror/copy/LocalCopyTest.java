package dev.rowan.features.mirror.copy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.InstanceCluster;
import dev.rowan.store.Store;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.store.request.Upstream;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalCopyTest {
  @TempDir Path directory;

  @Test
  void instanceThatMissedAWholeBypassCannotMarkTheMirrorAsComplete() throws Exception {
    Host host = SmallStore.host();
    var log = Endpoint.parse("", directory).open(true);
    var cluster = new InstanceCluster("default", "", List::of);
    try (Store store = Store.load(log, StoreConfig.DEFAULTS, host, cluster)) {
      var copy = new LocalCopy(store, MirrorTiming.of(host.clock(), Duration.ofSeconds(30)));
      copy.mirrorStore.follow(new NoSource());
      store.start();
      var following = Ownership.newBuilder().setPhase(Ownership.Phase.FOLLOWING).build();
      var _ = copy.run(new Command.MoveOwnership(copy.ownership(), following, null));

      Ownership beforePause = startAndEndBypass(copy);
      Ownership afterPause = startAndEndBypass(copy);

      assertThat(copy.update(beforePause, Ownership.Builder::clearIncomplete)).isFalse();
      assertThat(copy.update(afterPause, Ownership.Builder::clearIncomplete)).isTrue();
    }
  }

  private static Ownership startAndEndBypass(LocalCopy copy) throws InterruptedException {
    assertThat(copy.bypass(copy.ownership(), next -> next.setDelayed(true))).isTrue();
    assertThat(copy.update(copy.ownership(), Ownership.Builder::clearDelayed)).isTrue();
    return copy.ownership();
  }

  /** Lets the store be a mirror without a {@code Mirror}, whose threads would end the bypasses. */
  private static final class NoSource implements Upstream {
    @Override
    public <R> void submit(Command.OfClient<R> command, Caller caller, StreamObserver<R> reply) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void whenCurrent(LinearizableRead read) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void published() {}

    @Override
    public boolean hasLeader() {
      return false;
    }

    @Override
    public List<AlarmMember> alarms() {
      return List.of();
    }
  }
}
