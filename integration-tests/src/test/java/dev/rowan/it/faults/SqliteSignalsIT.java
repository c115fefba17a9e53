package dev.rowan.it.faults;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Runs the signal tests against Rowan on SQLite. */
@Suite.Ci
@Suite.Seeds
final class SqliteSignalsIT extends SignalsContract {
  @Override
  Server start() {
    return Rowan.overSqlite();
  }
}
