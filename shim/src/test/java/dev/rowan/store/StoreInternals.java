package dev.rowan.store;

import dev.rowan.dialects.RevisionLog;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.commit.Sequencer;

/** Gives tests in other packages access to the internals of a store. */
public final class StoreInternals {
  private StoreInternals() {}

  public static Sequencer sequencer(Store store) {
    return store.parts.sequencer;
  }

  public static void measure(Store store) {
    store.parts.size.measure();
  }

  public static long quotaRefusals(Store store) {
    return store.parts.quotaReport.refused();
  }

  public static RevisionLog log(Store store) {
    return store.parts.log;
  }

  public static StoreState state(Store store) {
    return store.parts.state;
  }
}
