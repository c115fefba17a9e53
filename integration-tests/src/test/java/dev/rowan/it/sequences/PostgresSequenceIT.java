package dev.rowan.it.sequences;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;

/** Runs the random request sequences against Rowan on PostgreSQL. */
@Suite.Databases
@Suite.Seeds
final class PostgresSequenceIT extends SequenceContract {
  @Override
  protected Server startSubject() {
    return Embedded.overPostgres();
  }
}
