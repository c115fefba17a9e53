package dev.rowan.it.sequences;

import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Rowan over MariaDB. */
final class MariaDbSequenceIT extends SequenceContract {
  @Override
  protected Server startSubject() {
    return Rowan.overMariaDb();
  }

  @Override
  protected int usualSequences() {
    return 5;
  }
}
