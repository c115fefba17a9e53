package dev.rowan.it.conformance;

import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.util.List;

/** Rowan over SQLite: the cases that need a new server each. */
final class SqliteFreshConformanceIT extends ConformanceContract {
  @Override
  protected Server startSubject(String... flags) {
    return Rowan.over(Rowan.newFile(), flags);
  }

  @Override
  protected List<List<Case>> shared() {
    return List.of();
  }
}
