package dev.rowan.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Seed;
import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Checks one server's data through several rounds of faults. One watcher observes the server for
 * the whole test. After each round, a second watcher reads the new events for the {@link Audit}.
 * Not thread-safe.
 */
final class AuditedServer implements AutoCloseable {
  /**
   * The number of writes to sample in each round. If a sampled write was acknowledged, it is read
   * back at its revision.
   */
  private static final int SAMPLES = 100;

  private static final long FIRST_REVISION = 2;

  private final Server server;
  private final SplittableRandom random;
  private final Audit audit = new Audit(FIRST_REVISION);
  private final ResumingWatcher watcher;

  private AuditedServer(Server server, SplittableRandom random) {
    this.server = server;
    this.random = random;
    this.watcher = ResumingWatcher.from(server, FIRST_REVISION);
  }

  /** Takes ownership of a server with an empty store, and prints the random seed. */
  static AuditedServer open(Server server) {
    long seed = Seed.get();
    return new AuditedServer(server, new SplittableRandom(seed));
  }

  Server server() {
    return server;
  }

  SplittableRandom random() {
    return random;
  }

  /** Returns the last revision that was checked. */
  long revision() {
    return audit.revision();
  }

  /** Resumes the watcher after a restart of the server. */
  void resumeWatcher() {
    watcher.resume(server);
  }

  /** Checks everything that was written since the last check. */
  void check(List<Write> writes) {
    try (Client client = server.client();
        ResumingWatcher log = ResumingWatcher.from(server, audit.revision() + 1)) {
      RangeResponse now = client.kv().range(Requests.all().build());
      long revision = now.getHeader().getRevision();
      audit.check(log.awaitRevision(revision), writes);
      assertThat(audit.revision()).isEqualTo(revision);
      assertThat(now.getKvsList()).containsExactlyInAnyOrderElementsOf(audit.state());
      readBack(client, writes);
      watcher.awaitRevision(revision);
    }
  }

  private void readBack(Client client, List<Write> writes) {
    for (int i = 0; i < Math.min(SAMPLES, writes.size()); i++) {
      Write write = writes.get(random.nextInt(writes.size()));
      if (write.outcome() instanceof Write.Acknowledged(long revision)) {
        Effect effect = write.effects().getLast();
        String key = effect.key().toString(java.nio.charset.StandardCharsets.ISO_8859_1);
        List<KeyValue> kvs =
            client.kv().range(Requests.get(key).setRevision(revision).build()).getKvsList();
        List<ByteString> expected = effect.isDeletion() ? List.of() : List.of(effect.value());
        assertThat(kvs).as(key + " at " + revision).map(KeyValue::getValue).isEqualTo(expected);
      }
    }
  }

  /**
   * Replays the log from the first revision with a new watcher, and checks that the events match
   * those of the long-running watcher.
   */
  void checkFullReplay() {
    try (ResumingWatcher whole = ResumingWatcher.from(server, FIRST_REVISION)) {
      List<Transaction> all = whole.awaitRevision(audit.revision());
      assertThat(all.equals(watcher.seen())).as("both watchers saw the same").isTrue();
    }
  }

  @Override
  public void close() {
    watcher.close();
    server.close();
  }
}
