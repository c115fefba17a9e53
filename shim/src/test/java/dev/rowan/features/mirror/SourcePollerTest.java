package dev.rowan.features.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.mirror.copy.InitialCopy;
import dev.rowan.features.mirror.copy.Lag;
import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.Loop;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.features.mirror.copy.SourcePoller;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.SourceMember;
import dev.rowan.store.Store;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Host;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SourcePollerTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @TempDir Path directory;

  @Test
  void slowSourceIsStillUsedAfterExceedingInitialTimeout() throws Exception {
    var timing =
        new MirrorTiming(Clock.SYSTEM, LONG, Duration.ZERO, Duration.ofNanos(1), LONG, LONG, LONG);
    Host host = SmallStore.host();
    Endpoint endpoint = Endpoint.parse("", directory.resolve("mirror"));
    List<URI> urls = List.of(SimulatedTakeover.url(0));
    try (InProcessServer etcd =
        InProcessServer.owner(Endpoint.parse("", directory.resolve("source")), SmallStore.host())) {
      Source.Connector connector = etcd::connectAsSource;
      try (var first =
          new InitialCopy(urls, connector, InProcessServer.CONFIG, new CompletableFuture<>())) {
        assertThat(first.attempt(endpoint)).isTrue();
      }
      try (Store store = InProcessServer.load(endpoint.open(true), host);
          var source = new Source(urls, connector, timing.answerMax())) {
        var copy = new LocalCopy(store, timing);
        var lag = new Lag(copy::revision, System::nanoTime);
        var poller =
            new SourcePoller(copy, source, lag, timing, host.loop(), new Loop("", host, LONG));

        await()
            .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
            .until(() -> poller.step().equals(LONG) && source.ready(copy.ownership()) != null);
      }
    }
  }

  @Test
  void memberIsDroppedIfNewConnectionReachesAnotherCluster() throws Exception {
    URI name = SimulatedTakeover.url(0);
    URI learned = SimulatedTakeover.url(1);
    try (InProcessServer etcd =
            InProcessServer.owner(Endpoint.parse("", directory.resolve("a")), SmallStore.host());
        InProcessServer other =
            InProcessServer.owner(Endpoint.parse("", directory.resolve("b")), SmallStore.host())) {
      var named = new AtomicReference<>(etcd);
      Source.Connector connector =
          url -> (url.equals(name) ? named.get() : etcd).connectAsSource(url);
      Ownership ownership =
          Ownership.newBuilder()
              .setSourceClusterId(etcd.store.head().clusterId())
              .addMembers(SourceMember.newBuilder().addClientUrls(learned.toString()))
              .build();
      try (var source = new Source(List.of(name), connector, LONG)) {
        SourceClient first = source.candidate(ownership, LONG);
        source.verified(first, ownership);
        named.set(other);

        try (SourceClient _ = source.openSecondConnection(first, ownership)) {
          await().until(() -> source.chosen() == null);
        }

        SourceClient next = source.candidate(ownership, LONG);
        assertThat(next.etcd.endpoint()).isEqualTo(learned);
        assertThat(source.memberForRenewals(ownership))
            .as("until another is verified")
            .isSameAs(first);
        source.verified(next, ownership);
        assertThat(source.memberForRenewals(ownership)).isSameAs(next);
      }
    }
  }
}
