package dev.rowan.dialects.server;

import static java.util.Objects.requireNonNull;

import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.server.Hosts.Address;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Determines which of several writable database servers has the current data. */
final class Ranking {
  private final Hosts.Dialect dialect;
  private final Map<Address, Hosts.Session> sessions;
  private final Incumbent incumbent;
  private final List<Address> writable;

  /**
   * The server that the instance has been using.
   *
   * @param stalled whether a commit has timed out. If so, another server that is equally up to date
   *     is preferred
   * @param locked whether a lock wait has timed out. If so, another cluster member is preferred,
   *     but never a replica
   * @param clusterId the cluster ID from the last {@link Result}
   */
  record Incumbent(@Nullable Address address, boolean stalled, boolean locked, long clusterId) {}

  /**
   * @param rivals the addresses of writable servers other than the chosen server or its cluster
   * @param clusterId the cluster ID of the instance's store if a server with a different store has
   *     been seen, otherwise 0
   */
  record Result(Address winner, Set<Address> rivals, long clusterId) {}

  /** Thrown when no server can be used because none is known to have the current data. */
  static final class Undecided extends SQLException {
    private static final long serialVersionUID = 1;

    /**
     * The SQLSTATE for a connection that cannot be established. At startup, Rowan waits and retries
     * after this error.
     */
    private static final String UNAVAILABLE = "08001";

    Undecided(String reason) {
      super(reason, UNAVAILABLE);
    }
  }

  Ranking(Hosts.Dialect dialect, Map<Address, Hosts.Session> sessions, Incumbent incumbent) {
    this.dialect = dialect;
    this.sessions = sessions;
    this.incumbent = incumbent;
    this.writable =
        sessions.keySet().stream()
            .filter(address -> requireNonNull(sessions.get(address)).acceptsWrites())
            .sorted(Comparator.comparingInt(this::preference))
            .toList();
  }

  /** Returns the addresses that accept writes. */
  List<Address> writable() {
    return writable;
  }

  /** Ranks the writable servers. There must be at least one. */
  Result decide() throws SQLException {
    if (writable.size() == 1 && incumbent.clusterId == 0) {
      return new Result(upToDate(writable).getFirst(), Set.of(), 0);
    }
    Map<Address, Candidate> candidates = examine();
    Set<Address> rivals = new HashSet<>(candidates.keySet());
    long clusterId = removeOtherStores(candidates);
    Address newest = newest(candidates);
    Candidate best = requireNonNull(candidates.get(newest));
    List<Address> same =
        candidates.keySet().stream()
            .filter(each -> best.isSameAs(requireNonNull(candidates.get(each))))
            .toList();
    List<Address> equal = best.primary().fingerprint() == Primary.ANY ? upToDate(same) : same;
    equal.forEach(rivals::remove);
    boolean keeps =
        equal.contains(newest) && !(incumbent.locked && newest.equals(incumbent.address));
    Address another =
        equal.stream().filter(each -> !each.equals(newest)).findFirst().orElse(newest);
    return new Result(keeps ? newest : another, rivals, clusterId);
  }

  /**
   * Removes the candidates that contain a different store, and returns the {@link
   * Result#clusterId}. After a restore, for example, this keeps the instance on the restored store
   * even if the old server becomes reachable again.
   */
  private long removeOtherStores(Map<Address, Candidate> candidates) throws Undecided {
    Candidate used = candidates.get(incumbent.address);
    long own = incumbent.clusterId == 0 && used != null ? used.clusterId() : incumbent.clusterId;
    if (!candidates.values().removeIf(each -> each.hasDifferentStore(own))) {
      return incumbent.clusterId;
    }
    if (candidates.isEmpty()) {
      throw new Undecided(
          ("%s contains a different store from the one that this instance serves. To serve"
                  + " that store, restart Rowan")
              .formatted(writable));
    }
    return own;
  }

  private Connection connection(Address address) {
    return requireNonNull(sessions.get(address)).connection();
  }

  /**
   * Reads the state of the store from all writable servers in parallel. A cluster member that
   * doesn't respond quickly, for example because a backup has locked it, is left out. No other kind
   * of server can be left out, because it could be the latest primary.
   */
  private Map<Address, Candidate> examine() throws SQLException {
    Map<Address, CompletableFuture<Candidate>> pending = new LinkedHashMap<>();
    var clusterFound = new CompletableFuture<Void>();
    for (Address address : writable) {
      Connection connection = connection(address);
      CompletableFuture<Candidate> answer = Hosts.start(() -> dialect.examine(connection));
      pending.put(address, answer);
      var _ =
          answer.thenAccept(candidate -> {
            if (candidate.primary().fingerprint() == Primary.ANY) {
              var _ =
                  clusterFound.completeOnTimeout(
                      null, Hosts.OTHERS_WAIT.toNanos(), TimeUnit.NANOSECONDS);
            }
          });
    }
    var all = CompletableFuture.allOf(pending.values().toArray(CompletableFuture[]::new));
    CompletableFuture.anyOf(all, clusterFound).exceptionally(_ -> all).join();
    Map<Address, Candidate> candidates = new LinkedHashMap<>();
    pending.forEach((address, answer) -> {
      if (answer.state() == Future.State.SUCCESS) {
        candidates.put(address, answer.resultNow());
      }
    });
    boolean cluster =
        candidates.values().stream().anyMatch(each -> each.primary().fingerprint() == Primary.ANY);
    for (CompletableFuture<Candidate> answer : pending.values()) {
      if (!cluster && answer.state() == Future.State.FAILED) {
        throw Hosts.asSqlException(answer.exceptionNow());
      }
    }
    return candidates;
  }

  /** Returns the cluster members that aren't missing any commits. */
  private List<Address> upToDate(List<Address> same) throws SQLException {
    Map<Address, Connection> members = new HashMap<>();
    same.forEach(address -> members.put(address, connection(address)));
    Set<Address> behind = dialect.behind(members);
    if (same.size() == 1 && !behind.isEmpty()) {
      throw new Undecided(
          ("%s is missing commits that another member of its cluster had. Let it rejoin "
                  + "the cluster. If the other members are permanently lost, stop Rowan and run "
                  + "rowan bump")
              .formatted(same.getFirst()));
    }
    if (behind.size() == same.size()) {
      throw unordered(same + " have the same cluster ID but different commits");
    }
    return same.stream().filter(address -> !behind.contains(address)).toList();
  }

  private Address newest(Map<Address, Candidate> candidates) throws SQLException {
    for (var candidate : candidates.entrySet()) {
      if (candidates.entrySet().stream().allMatch(other -> beats(candidate, other))) {
        return candidate.getKey();
      }
    }
    throw unordered(
        candidates.entrySet().stream()
            .map(each -> each.getKey() + " on timeline " + each.getValue().primary().timeline())
            .collect(Collectors.joining(", ")));
  }

  /**
   * Returns whether the first server is at least as good a choice as the second. A writable replica
   * replaces its source only if the source has failed or stalled.
   */
  private boolean beats(Map.Entry<Address, Candidate> one, Map.Entry<Address, Candidate> other) {
    boolean preferred = preference(one.getKey()) < preference(other.getKey());
    boolean disfavoured = preference(one.getKey()) > preference(other.getKey());
    return switch (one.getValue().compareTo(other.getValue())) {
      case NEWER, EQUAL -> true;
      case OLDER, UNKNOWN -> false;
      case SOURCE -> !disfavoured;
      case REPLICA -> preferred;
    };
  }

  /**
   * Returns the sort key that breaks ties between equally up-to-date servers; lower is better. The
   * server in use is preferred unless it has stalled.
   */
  private int preference(Address address) {
    return !address.equals(incumbent.address) ? 0 : incumbent.stalled ? 1 : -1;
  }

  private static Undecided unordered(String servers) {
    return new Undecided(
        ("several hosts accept writes, and nothing shows which has the current data: %s. Keep one"
                + " host writable, and stop the others or make them read-only")
            .formatted(servers));
  }
}
