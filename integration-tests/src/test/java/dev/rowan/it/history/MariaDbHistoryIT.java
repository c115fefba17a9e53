package dev.rowan.it.history;

import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Rowan over MariaDB. */
final class MariaDbHistoryIT extends HistoryContract {
  @Override
  protected Server startSubject() {
    return Rowan.overMariaDb();
  }

  @Override
  protected int usualHistories() {
    return 5;
  }
}
