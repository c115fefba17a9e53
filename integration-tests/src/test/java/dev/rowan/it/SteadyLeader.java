package dev.rowan.it;

import java.util.List;
import java.util.stream.Stream;

/**
 * Flags that prevent an etcd or Rowan leader from losing its leadership when a busy machine stalls
 * for a second or two. The election timeout is five times the default.
 */
public final class SteadyLeader {
  private static final List<String> TIMING =
      List.of("--heartbeat-interval=500", "--election-timeout=5000");

  private SteadyLeader() {}

  /** Returns the flags that lengthen the election timeout, followed by the given flags. */
  public static String[] flags(String... more) {
    return Stream.concat(TIMING.stream(), Stream.of(more)).toArray(String[]::new);
  }
}
