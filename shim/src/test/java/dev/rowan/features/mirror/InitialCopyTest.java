package dev.rowan.features.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.mirror.copy.InitialCopy;
import dev.rowan.features.mirror.source.SourceWatch;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.store.commit.SmallStore;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InitialCopyTest {
  private static final List<URI> URLS = List.of(SimulatedTakeover.url(0), SimulatedTakeover.url(1));

  @TempDir Path directory;

  @Test
  void nextMemberIsUsedIfDownloadFails() throws Exception {
    try (InProcessServer etcd = InProcessServer.owner(endpoint("source"), SmallStore.host());
        InitialCopy copy = copy(etcd, List.of(URLS.getFirst()))) {
      var _ = KVGrpc.newBlockingStub(etcd.client).put(SmallStore.request("k", "v").build());

      assertThat(copy.attempt(endpoint("mirror"))).isTrue();

      assertThat(copy.comparison()).contains("2 matches the source");
      try (SourceWatch watch = Objects.requireNonNull(copy.takeWatch())) {
        assertThat(watch.member.etcd.endpoint()).isEqualTo(URLS.getLast());
      }
    }
  }

  @Test
  void copyFailsIfDownloadFailsAtEveryMember() throws Exception {
    try (InProcessServer etcd = InProcessServer.owner(endpoint("source"), SmallStore.host());
        InitialCopy copy = copy(etcd, URLS)) {
      assertThatThrownBy(() -> copy.attempt(endpoint("mirror")))
          .hasMessageContaining("--follow: taking a snapshot at " + URLS.getLast());
    }
  }

  private Endpoint endpoint(String name) {
    return Endpoint.parse("", directory.resolve(name));
  }

  private static InitialCopy copy(InProcessServer etcd, List<URI> faulty) {
    return new InitialCopy(
        URLS,
        url ->
            faulty.contains(url)
                ? etcd.connectAsSource(url, new SnapshotTimeout())
                : etcd.connectAsSource(url),
        InProcessServer.CONFIG,
        new CompletableFuture<>());
  }

  /** A link on which every call succeeds except a snapshot. */
  private static final class SnapshotTimeout implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      boolean snapshot = "Snapshot".equals(method.getBareMethodName());
      return next.newCall(method, snapshot ? options.withDeadlineAfter(Duration.ZERO) : options);
    }
  }
}
