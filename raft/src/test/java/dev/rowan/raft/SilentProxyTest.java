package dev.rowan.raft;

import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Flow;
import dev.rowan.harness.Ports;
import dev.rowan.harness.TcpProxy;
import dev.rowan.support.CloseStack;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests members behind proxies that keep a connection open without passing its data on. */
final class SilentProxyTest {
  @TempDir Path directory;

  @Test
  void connectionsThatFallSilentAreReplaced() throws Exception {
    List<TcpProxy.Route> routes = new CopyOnWriteArrayList<>();
    try (CloseStack proxies = new CloseStack();
        Cluster cluster = new Cluster(directory)) {
      for (long id = 1; id <= 3; id++) {
        InetSocketAddress listen = Ports.freeAddress();
        TcpProxy proxy =
            proxies.add(
                TcpProxy.to(
                    listen.getPort(),
                    (_, _) -> {
                      var route = new TcpProxy.Route();
                      routes.add(route);
                      return Optional.of(route);
                    }));
        cluster.register(id, listen, new InetSocketAddress(listen.getAddress(), proxy.port()));
      }
      for (long id = 1; id <= 3; id++) {
        cluster.open(id, RaftConfig.Start.NEW);
      }
      cluster.write("before");
      cluster.awaitReplicated("before");

      routes.forEach(route -> route.requests().set(Flow.Mode.HOLD));

      await().ignoreExceptions().until(() -> cluster.write("after") != null);
      cluster.awaitReplicated("after");
    }
  }
}
