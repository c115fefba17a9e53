package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.embed.RowanExtension;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(120)
class JetcdTest {
  @RegisterExtension static final RowanExtension ROWAN = new RowanExtension();

  private static final ByteSequence KEY = ByteSequence.from("greeting", UTF_8);
  private static final ByteSequence VALUE = ByteSequence.from("hello", UTF_8);

  @Test
  void clientCanPutGetAndWatch() throws Exception {
    try (Client client = Client.builder().endpoints(ROWAN.clientUrl()).build()) {
      long revision = client.getKVClient().put(KEY, VALUE).get().getHeader().getRevision();
      var event = new CompletableFuture<WatchResponse>();
      WatchOption since = WatchOption.builder().withRevision(revision).build();

      try (Watch.Watcher _ = client.getWatchClient().watch(KEY, since, event::complete)) {
        assertEquals(VALUE, event.get().getEvents().getFirst().getKeyValue().getValue());
      }
      assertEquals(VALUE, client.getKVClient().get(KEY).get().getKvs().getFirst().getValue());
    }
  }

  @Test
  void dataSurvivesARestart(@TempDir Path folder) throws Exception {
    String[] flags = {"--data-dir=" + folder, "--listen-client-urls=http://127.0.0.1:0"};
    try (var rowan = EmbeddedRowan.start(flags);
        Client client = Client.builder().endpoints(rowan.clientUrl()).build()) {
      client.getKVClient().put(KEY, VALUE).get();
    }

    try (var rowan = EmbeddedRowan.start(flags);
        Client client = Client.builder().endpoints(rowan.clientUrl()).build()) {
      assertEquals(1, client.getKVClient().get(KEY).get().getCount());
    }
  }

  @Test
  void rowanUsesTheApplicationsLoggingConfiguration() {
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    var appender = (ListAppender<ILoggingEvent>) root.getAppender("lines");

    synchronized (appender) {
      assertTrue(appender.list.stream().anyMatch(line -> line.getMessage().equals("loaded the store from the log")));
    }
  }
}
