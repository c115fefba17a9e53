package dev.rowan.it.linearizability;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Checks the total order against real time: an operation that has finished must precede every
 * operation that starts later.
 */
final class RealTime {
  private final List<Observation> observations;
  private final long[] firstSeen;

  /**
   * Indexes the observations of all clients.
   *
   * @param last the log's last revision
   */
  RealTime(List<Observation> observations, long last) {
    this.observations =
        observations.stream().sorted(Comparator.comparingLong(Observation::time)).toList();
    firstSeen = new long[(int) last + 2];
    java.util.Arrays.fill(firstSeen, Long.MAX_VALUE);
    for (Observation observation : observations) {
      int revision = (int) Math.min(last, observation.position() / 2);
      firstSeen[revision] = Math.min(firstSeen[revision], observation.time());
    }
    for (int revision = (int) last; revision > 0; revision--) {
      firstSeen[revision - 1] = Math.min(firstSeen[revision - 1], firstSeen[revision]);
    }
  }

  /** Returns the earliest time at which any client received this revision or a later one. */
  long firstSeen(long revision) {
    return firstSeen[(int) revision];
  }

  /**
   * Reports a violation for each operation that is ordered too early: before the operation started,
   * a client had already observed a later position.
   */
  void check(List<OrderedOperation> operations, List<String> findings) {
    List<OrderedOperation> byStart =
        operations.stream()
            .sorted(Comparator.comparingLong(placed -> placed.operation().invoked()))
            .toList();
    @Nullable Observation furthest = null;
    int next = 0;
    for (OrderedOperation placed : byStart) {
      long invoked = placed.operation().invoked();
      for (; next < observations.size() && observations.get(next).time() < invoked; next++) {
        Observation observation = observations.get(next);
        if (furthest == null || observation.position() > furthest.position()) {
          furthest = observation;
        }
      }
      if (furthest != null && placed.position() < furthest.position()) {
        findings.add(
            "real-time order violated: at revision %s, but started after revision %s had been seen by %s: %s"
                .formatted(
                    placed.revision(),
                    Objects.requireNonNull(furthest).position() / 2,
                    furthest.observer(),
                    placed.operation()));
      }
    }
  }
}
