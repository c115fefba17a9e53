package dev.rowan.it.conformance;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Runs the conformance cases against Rowan on SQLite. */
@Suite.Quick
final class SqliteConformanceIT extends ConformanceContract {
  @Override
  protected Server startSubject(String... flags) {
    return Embedded.over(Rowan.newFile(), flags);
  }
}
