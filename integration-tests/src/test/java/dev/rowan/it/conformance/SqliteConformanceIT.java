package dev.rowan.it.conformance;

import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Rowan over SQLite. */
final class SqliteConformanceIT extends ConformanceContract {
  @Override
  protected Server startSubject(String... flags) {
    return Rowan.over(Rowan.newFile(), flags);
  }

  /** {@link SqliteFreshConformanceIT} has them. */
  @Override
  protected boolean withFreshStores() {
    return false;
  }
}
