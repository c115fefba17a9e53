package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.Batches;
import dev.rowan.dialects.KineTableContract;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import org.junit.jupiter.api.Test;

/** Kine's table on a database server, where Rowan's store may be in the same database. */
public abstract class ServerKineContract extends KineTableContract {
  @Override
  protected abstract Endpoint.Server endpoint();

  @Test
  void aStoreIsFilledOnceItWasWrittenTo() throws Exception {
    Endpoint.Server server = endpoint();
    assertThat(server.isFilled()).isFalse();

    try (RevisionLog log = server.open(false)) {
      assertThat(server.isFilled()).isFalse();
      Batches batches = new Batches(log.head());
      log.append(batches.next(batches.put("k", "v")));
    }

    assertThat(server.isFilled()).isTrue();
  }
}
