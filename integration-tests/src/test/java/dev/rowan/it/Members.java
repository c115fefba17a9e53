package dev.rowan.it;

import dev.rowan.harness.Ports;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Starts the initial members of an etcd or Rowan cluster, named m0, m1 and so on. */
public final class Members {
  private Members() {}

  /** Starts one member, and waits until it is ready. Each call runs on its own thread. */
  interface Launch {
    Server member(String name, int peerPort, String cluster);
  }

  /** Starts all members on free ports, and waits until they are ready. */
  static List<Server> start(int count, Launch launch) {
    List<Integer> ports = Stream.generate(Ports::free).limit(count).toList();
    String cluster =
        IntStream.range(0, count)
            .mapToObj(i -> "m" + i + "=" + url(ports.get(i)))
            .collect(Collectors.joining(","));
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofPlatform().factory())) {
      return IntStream.range(0, count)
          .mapToObj(i ->
              CompletableFuture.supplyAsync(
                  () -> launch.member("m" + i, ports.get(i), cluster), threads))
          .toList()
          .stream()
          .map(CompletableFuture::join)
          .toList();
    }
  }

  /** Returns the flags that configure a Rowan server as a quorum member. */
  public static List<String> flags(String name, int peerPort, String cluster) {
    return List.of(
        "--name=" + name, "--listen-peer-urls=" + url(peerPort), "--initial-cluster=" + cluster);
  }

  /** Returns the URL of a local port. */
  public static String url(int port) {
    return "http://127.0.0.1:" + port;
  }
}
