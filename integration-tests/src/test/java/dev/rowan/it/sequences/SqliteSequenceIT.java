package dev.rowan.it.sequences;

import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Rowan over SQLite. */
final class SqliteSequenceIT extends SequenceContract {
  @Override
  protected Server startSubject() {
    return Rowan.overSqlite();
  }
}
