package dev.rowan.it.faults;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Runs the crash tests against Rowan on MariaDB. */
@Suite.Databases
final class MariaDbCrashIT extends CrashContract {
  @Override
  Server start() {
    return Rowan.overMariaDb();
  }
}
