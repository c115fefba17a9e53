package dev.rowan.it.upgrade;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.it.Client;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.mvccpb.KeyValue;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Writes new keys through every member, using two threads per member, and records which writes were
 * acknowledged.
 */
final class Writers implements AutoCloseable {
  /** The pause between a thread's writes, which leaves CPU time for members that are starting. */
  private static final Duration PAUSE = Duration.ofMillis(40);

  private static final String PREFIX = "/written/";

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final CountDownLatch stop = new CountDownLatch(1);

  /** The revision of each acknowledged key. */
  private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();

  Writers(List<Member> members) {
    for (Member member : members) {
      threads.execute(() -> write(member, prefix(member) + "x"));
      threads.execute(() -> write(member, prefix(member) + "y"));
    }
  }

  private static String prefix(Member member) {
    return PREFIX + member.name() + "/";
  }

  private void write(Member member, String prefix) {
    try (Client client = member.client()) {
      for (int i = 0; !Uninterruptibles.awaitUninterruptibly(stop, PAUSE); i++) {
        String key = prefix + i;
        try {
          long revision = client.kv().put(Requests.put(key, key).build()).getHeader().getRevision();
          acknowledged.put(key, revision);
        } catch (StatusRuntimeException e) {
          // The outcome of the write is unknown, so it isn't recorded.
          client.channel().resetConnectBackoff();
        }
      }
    }
  }

  /** Waits until each of these members has acknowledged more writes. */
  void awaitWritesAt(Member... members) {
    for (Member member : members) {
      long before = count(member);
      await("writes at " + member.name()).until(() -> count(member) >= before + 5);
    }
  }

  private long count(Member member) {
    return acknowledged.keySet().stream().filter(key -> key.startsWith(prefix(member))).count();
  }

  /**
   * Asserts that the member has every acknowledged key, written exactly once and at the
   * acknowledged revision.
   */
  void assertAllAt(Member member) {
    assertAllAt(member.name(), member.client());
  }

  /** Like {@link #assertAllAt(Member)}, and closes the client. */
  void assertAllAt(String name, Client client) {
    try (client) {
      List<KeyValue> found =
          client.kv().range(Requests.range(PREFIX, "/written0").build()).getKvsList();
      assertThat(found).allMatch(kv -> kv.getVersion() == 1 && kv.getValue().equals(kv.getKey()));
      Map<String, Long> stored =
          found.stream().collect(toMap(kv -> kv.getKey().toStringUtf8(), KeyValue::getModRevision));
      Map<String, Long> lost =
          Maps.filterEntries(
              acknowledged, each -> !each.getValue().equals(stored.get(each.getKey())));
      assertThat(lost).as("writes that %s lacks", name).isEmpty();
    }
  }

  /** Stops the threads, and waits for their current writes to finish. */
  void stop() {
    stop.countDown();
    threads.close();
  }

  @Override
  public void close() {
    stop();
  }
}
