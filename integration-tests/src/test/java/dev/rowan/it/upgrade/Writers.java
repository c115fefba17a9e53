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

/** Two threads a member that write new keys through it, and record the acknowledged ones. */
final class Writers implements AutoCloseable {
  /** Between the writes of a thread. It leaves the processors to members that start. */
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
          // The write may or may not happen.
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

  /** Asserts that the member has each acknowledged key, written once and at its revision. */
  void assertAllAt(Member member) {
    try (Client client = member.client()) {
      List<KeyValue> found =
          client.kv().range(Requests.range(PREFIX, "/written0").build()).getKvsList();
      assertThat(found).allMatch(kv -> kv.getVersion() == 1 && kv.getValue().equals(kv.getKey()));
      Map<String, Long> stored =
          found.stream().collect(toMap(kv -> kv.getKey().toStringUtf8(), KeyValue::getModRevision));
      Map<String, Long> lost =
          Maps.filterEntries(
              acknowledged, each -> !each.getValue().equals(stored.get(each.getKey())));
      assertThat(lost).as("writes that %s lacks", member.name()).isEmpty();
    }
  }

  /** Lets each thread finish its write. */
  void stop() {
    stop.countDown();
    threads.close();
  }

  @Override
  public void close() {
    stop();
  }
}
