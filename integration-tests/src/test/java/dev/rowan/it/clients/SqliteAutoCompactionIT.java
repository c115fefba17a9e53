package dev.rowan.it.clients;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import java.util.List;

/** Runs the auto-compaction tests with Rowan on SQLite. */
@Suite.Ci
final class SqliteAutoCompactionIT extends AutoCompactionContract {
  @Override
  List<Server> start(String... flags) {
    return List.of(Embedded.overSqlite(flags));
  }
}
