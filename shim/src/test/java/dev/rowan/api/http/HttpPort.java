package dev.rowan.api.http;

import dev.rowan.base.etcd.StartException;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.net.grpc.ClientPort;
import dev.rowan.net.grpc.EventLoops;
import dev.rowan.net.grpc.Keepalive;
import dev.rowan.net.grpc.Limits;
import dev.rowan.net.grpc.PortConfig;
import dev.rowan.telemetry.metrics.Metrics;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;

/** Opens a client port on which tests serve HTTP. */
final class HttpPort {
  private HttpPort() {}

  static ClientPort open(EventLoops loops) {
    return new ClientPort(
        new PortConfig(
            List.of(),
            List.of(),
            null,
            new Limits(128, 1_572_864, Integer.MAX_VALUE),
            new Keepalive(Duration.ofSeconds(5), Duration.ofHours(2), Duration.ofSeconds(20)),
            ClientPort.DETECTION_TIMEOUT),
        loops,
        new Metrics("test").rpc(),
        pipeline -> {},
        MemoryPool.ofProcess());
  }

  /** Serves HTTP at a URL and returns the address. */
  static InetSocketAddress serve(ClientPort port, URI url, HttpPipeline pipeline)
      throws StartException {
    URI bound = port.serve(List.of(url), pipeline).getFirst();
    return new InetSocketAddress(bound.getHost(), bound.getPort());
  }
}
