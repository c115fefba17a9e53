package dev.rowan.it.faults;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Runs the crash tests against Rowan on PostgreSQL. */
@Suite.Ci
@Suite.Seeds
final class PostgresCrashIT extends CrashContract {
  @Override
  Server start() {
    return Rowan.overPostgres();
  }
}
