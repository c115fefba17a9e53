package dev.rowan.it.clients;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import java.util.ArrayList;
import java.util.List;

/** Runs the auto-compaction tests with two Rowan instances that share one PostgreSQL database. */
@Suite.Ci
final class PostgresAutoCompactionIT extends AutoCompactionContract {
  @Override
  List<Server> start(String... flags) {
    String database = PostgresServer.shared().newDatabase();
    List<String> named = new ArrayList<>(List.of(flags));
    named.add("--name=other");
    return List.of(
        Embedded.over(database, flags), Embedded.over(database, named.toArray(String[]::new)));
  }
}
