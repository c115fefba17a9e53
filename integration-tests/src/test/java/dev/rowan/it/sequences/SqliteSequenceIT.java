package dev.rowan.it.sequences;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;

/** Runs the random request sequences against Rowan on SQLite. */
@Suite.Ci
@Suite.Seeds
final class SqliteSequenceIT extends SequenceContract {
  @Override
  protected Server startSubject() {
    return Embedded.overSqlite();
  }
}
