package dev.rowan.it.sequences;

import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Rowan over PostgreSQL. */
final class PostgresSequenceIT extends SequenceContract {
  @Override
  protected Server startSubject() {
    return Rowan.overPostgres();
  }
}
