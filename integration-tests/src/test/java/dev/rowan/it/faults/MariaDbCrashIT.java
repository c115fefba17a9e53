package dev.rowan.it.faults;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Rowan over MariaDB. */
@Suite.Databases
final class MariaDbCrashIT extends CrashContract {
  @Override
  Server start() {
    return Rowan.overMariaDb();
  }
}
