package dev.rowan.it.faults;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Runs the crash tests against Rowan on SQLite. */
@Suite.Quick
@Suite.Seeds
final class SqliteCrashIT extends CrashContract {
  @Override
  Server start() {
    return Rowan.overSqlite();
  }
}
