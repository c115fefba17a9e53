package dev.rowan.it.sequences;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;

/** Runs the random request sequences against Rowan on MariaDB. */
@Suite.Databases
final class MariaDbSequenceIT extends SequenceContract {
  @Override
  protected Server startSubject() {
    return Embedded.overMariaDb();
  }

  @Override
  protected int defaultSequenceCount() {
    return 5;
  }
}
