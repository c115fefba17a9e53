package dev.rowan.it.faults;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Rowan over PostgreSQL. */
@Suite.Ci
@Suite.Seeds
final class PostgresCrashIT extends CrashContract {
  @Override
  Server start() {
    return Rowan.overPostgres();
  }
}
