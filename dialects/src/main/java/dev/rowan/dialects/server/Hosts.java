package dev.rowan.dialects.server;

import static java.util.Objects.requireNonNull;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the one server that an instance uses, among the addresses of an endpoint's hosts. Any
 * thread.
 *
 * <p>An election asks all addresses at once, and takes the newest of those that accept writes
 * ({@link Ranking}). If they cannot be ordered, none is used. An election runs when the chosen
 * server fails or stalls, when its name loses its address, and when another server accepts writes.
 * The drivers' own lists of hosts take the first server that answers, which may be a former
 * primary.
 */
public final class Hosts implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Hosts.class);

  /** Interval between checks of the other addresses. */
  private static final Duration CHECK_PERIOD = Duration.ofSeconds(1);

  /** Interval between elections while a server that has lost one still accepts writes. */
  private static final Duration RIVAL_PERIOD = Duration.ofSeconds(5);

  /** How long an election waits for other servers once one accepts writes. */
  static final Duration OTHERS_WAIT = Duration.ofSeconds(2);

  /** The same for a server that has timed out. */
  private static final Duration STALLED_WAIT = Duration.ofMillis(300);

  private static final Executor THREADS =
      task -> Thread.ofVirtual().name("rowan-hosts").start(task);

  private final List<String> hosts;
  private final Dialect dialect;
  private final UUID id = UUID.randomUUID();
  private final ReentrantLock electing = new ReentrantLock();
  private final AtomicBoolean checking = new AtomicBoolean();

  /** Open connections to the standbys, so that a check needs no login. */
  private final Map<Address, Connection> probes = new ConcurrentHashMap<>();

  /** The probes whose results no check has taken yet. Used by the running check. */
  private final Map<Address, CompletableFuture<Boolean>> probing = new HashMap<>();

  /** Addresses that were chosen before. Their long calls continue unless the server has changed. */
  private final Set<Address> left = ConcurrentHashMap.newKeySet();

  /** Null before the first election, and while primaries cannot be ordered. */
  private volatile @Nullable Address chosen;

  /** Completes when the chosen server is replaced. */
  private volatile CompletableFuture<?> nextChoice = new CompletableFuture<>();

  /** The addresses that led to the chosen server at the last election. */
  private volatile Set<Address> aliases = Set.of();

  /** The addresses of the other servers that accepted writes then. */
  private volatile Set<Address> rivals = Set.of();

  /** See {@link Ranking.Result#clusterId}. */
  private volatile long clusterId;

  /** Whether a call of the chosen server has timed out since the last election. */
  private volatile boolean silent;

  /** Whether that call was a commit. */
  private volatile boolean stalled;

  /** Whether that call waited for a lock. */
  private volatile boolean locked;

  private volatile boolean unreachable;
  private volatile long electedNanos = System.nanoTime();
  private volatile long checkedNanos = System.nanoTime();
  private volatile @Nullable Watch watch;

  /**
   * A host as the endpoint names it, and one of its IP addresses unless it has none.
   *
   * @param owner tells apart the stores of one process
   */
  public record Address(String host, @Nullable InetAddress ip, UUID owner) {
    /** The group of the {@link AddressedSocket}s to this address. */
    public String socketGroup() {
      return owner + " " + this;
    }

    @Override
    public String toString() {
      return ip == null || host.contains(ip.getHostAddress())
          ? host
          : host + " (" + ip.getHostAddress() + ")";
    }
  }

  /** A new connection. */
  public record Session(Connection connection, boolean takesWrites) {}

  /** Connects to one address, with a timeout of its own. */
  public interface Login {
    Session at(Address address) throws SQLException;
  }

  /** The parts that differ between databases. */
  public interface Dialect {
    /** The name to look up for a host; null for a unix socket. */
    @Nullable String name(String host);

    boolean takesWrites(Connection connection) throws SQLException;

    Candidate examine(Connection connection) throws SQLException;

    /** Of servers that have the same cluster ID, returns those that lack the others' commits. */
    default Set<Address> behind(Map<Address, Connection> members) throws SQLException {
      return Set.of();
    }

    /** The error that says most about why no address could be used. */
    SQLException explain(List<SQLException> failures);
  }

  private record Watch(Login login, Runnable changed) {}

  /**
   * @param hosts in the order in which equal servers are preferred
   */
  public Hosts(List<String> hosts, Dialect dialect) {
    this.hosts = List.copyOf(hosts);
    this.dialect = dialect;
  }

  /**
   * Enables {@link #checkSoon}.
   *
   * @param changed closes the connections to a server that is no longer the chosen one
   */
  void watch(Login login, Runnable changed) {
    watch = new Watch(login, changed);
  }

  /** Connects to the primary. If no server accepts writes, it connects to one that doesn't. */
  public Session connect(Login login) throws SQLException {
    try {
      Session session = connectToChosen(login);
      unreachable = !session.takesWrites();
      return session;
    } catch (SQLException e) {
      unreachable = true;
      throw e;
    }
  }

  private Session connectToChosen(Login login) throws SQLException {
    List<Address> all = addresses();
    if (all.size() == 1) {
      Session session = login.at(all.getFirst());
      choose(all.getFirst());
      return session;
    }
    Map<Address, CompletableFuture<Session>> attempts = new LinkedHashMap<>();
    CompletableFuture<?> replaced = nextChoice;
    Address current = chosen;
    if (current != null && !silent && all.contains(current)) {
      CompletableFuture<Session> attempt = start(() -> login.at(current));
      // A login to a server that hangs must not outlast the choice of another one.
      CompletableFuture.anyOf(attempt, replaced).exceptionally(_ -> current).join();
      if (attempt.state() == Future.State.SUCCESS
          && attempt.resultNow().takesWrites()
          && !replaced.isDone()) {
        return attempt.resultNow();
      }
      attempts.put(current, attempt);
    }
    electing.lock();
    try {
      // Another thread may have held an election meanwhile.
      Address elected = chosen;
      if (elected != null && !elected.equals(current) && all.contains(elected)) {
        attempts.values().forEach(attempt -> closeUnless(null, attempt));
        return login.at(elected);
      }
      return elect(login, all, attempts);
    } finally {
      electing.unlock();
    }
  }

  /** Whether the last attempt to connect has found no primary. */
  boolean isUnreachable() {
    return unreachable;
  }

  /**
   * Notes that the chosen address leads to another server than the log has used. A call that still
   * waits for the former one would keep its instance from recovering, so it is ended.
   */
  synchronized void serverChanged() {
    left.stream()
        .filter(address -> !address.equals(chosen))
        .forEach(address -> AddressedSocket.closeAll(address.socketGroup()));
    left.clear();
  }

  /** Notes that the chosen server didn't answer in time. */
  void timedOut(boolean committing) {
    silent = true;
    if (committing) {
      stalled = true;
    }
  }

  /** Notes that a statement has waited too long for a lock, such as that of a backup. */
  void lockedOut() {
    silent = true;
    locked = true;
  }

  private List<Address> addresses() {
    List<Address> all = new ArrayList<>();
    for (String host : hosts) {
      String name = dialect.name(host);
      try {
        if (name == null) {
          all.add(new Address(host, null, id));
        } else {
          Stream.of(InetAddress.getAllByName(name))
              .forEach(ip -> all.add(new Address(host, ip, id)));
        }
      } catch (UnknownHostException e) {
        // A failed lookup doesn't show that the address has changed. Without one, the driver
        // reports the error.
        Address current = chosen;
        all.add(
            current != null && current.host.equals(host) ? current : new Address(host, null, id));
      }
    }
    return all;
  }

  /**
   * Chooses a server, and returns its session.
   *
   * @param attempts the logins that were just tried
   */
  private Session elect(
      Login login, List<Address> all, Map<Address, CompletableFuture<Session>> attempts)
      throws SQLException {
    Session kept = null;
    electing.lock();
    try {
      all.forEach(
          address -> attempts.computeIfAbsent(address, _ -> start(() -> login.at(address))));
      Map<Address, Session> sessions = new LinkedHashMap<>();
      List<SQLException> failures = new ArrayList<>();
      awaitPrimary(login, attempts);
      await(attempts);
      for (Address address : all) {
        CompletableFuture<Session> attempt = requireNonNull(attempts.get(address));
        switch (attempt.state()) {
          case SUCCESS -> sessions.put(address, attempt.resultNow());
          case FAILED -> failures.add(asSqlException(attempt.exceptionNow()));
          case RUNNING, CANCELLED -> LOG.atDebug().addKeyValue("host", address).log("no answer");
        }
      }
      Address winner = winner(sessions, failures);
      kept = sessions.get(winner);
      return requireNonNull(kept);
    } finally {
      silent = false;
      stalled = false;
      locked = false;
      electedNanos = System.nanoTime();
      electing.unlock();
      Session used = kept;
      attempts.values().forEach(attempt -> closeUnless(used, attempt));
    }
  }

  interface Query<T> {
    T run() throws SQLException;
  }

  static <T> CompletableFuture<T> start(Query<T> query) {
    CompletableFuture<T> result = new CompletableFuture<>();
    THREADS.execute(() -> {
      try {
        result.complete(query.run());
      } catch (SQLException | RuntimeException e) {
        result.completeExceptionally(e);
      }
    });
    return result;
  }

  static SQLException asSqlException(Throwable failure) {
    return failure instanceof SQLException e ? e : new SQLException(failure.toString(), failure);
  }

  /**
   * Waits until a server accepts writes, or all have answered once. A standby may be promoted while
   * other hosts are silent, so it is asked again meanwhile.
   */
  private static void awaitPrimary(Login login, Map<Address, CompletableFuture<Session>> attempts) {
    var answered = CompletableFuture.allOf(attempts.values().toArray(CompletableFuture[]::new));
    while (!anyTrue(
            attempts.values().stream().map(each -> each.thenApply(Session::takesWrites)).toList())
        && !answered.isDone()) {
      attempts.replaceAll((address, attempt) -> {
        if (attempt.state() != Future.State.SUCCESS || attempt.resultNow().takesWrites()) {
          return attempt;
        }
        closeUnless(null, attempt);
        return start(() -> login.at(address));
      });
    }
  }

  /** Waits for the first result that is true, for at most a {@link #CHECK_PERIOD}. */
  private static boolean anyTrue(List<CompletableFuture<Boolean>> results) {
    var found = new CompletableFuture<Boolean>();
    CompletableFuture<?>[] seen =
        results.stream()
            .map(each -> each.thenApply(result -> result && found.complete(true)))
            .toArray(CompletableFuture[]::new);
    var _ = CompletableFuture.allOf(seen).whenComplete((_, _) -> found.complete(false));
    return found.completeOnTimeout(false, CHECK_PERIOD.toNanos(), TimeUnit.NANOSECONDS).join();
  }

  /** Waits for all logins, but only for a short time once a server accepts writes. */
  private void await(Map<Address, CompletableFuture<Session>> attempts) {
    CompletableFuture<?> writable = new CompletableFuture<Void>();
    List<CompletableFuture<?>> awaited = new ArrayList<>();
    attempts.forEach((address, attempt) -> {
      CompletableFuture<Void> over = new CompletableFuture<>();
      long waitNanos = (silent && address.equals(chosen) ? STALLED_WAIT : OTHERS_WAIT).toNanos();
      var _ = writable.thenRun(() -> over.completeOnTimeout(null, waitNanos, TimeUnit.NANOSECONDS));
      var _ =
          attempt.whenComplete((session, _) -> {
            if (session != null && session.takesWrites()) {
              writable.complete(null);
            }
            over.complete(null);
          });
      awaited.add(over);
    });
    awaited.forEach(CompletableFuture::join);
  }

  /** Chooses the best server that accepts writes. Without one, it returns any that has answered. */
  private Address winner(Map<Address, Session> sessions, List<SQLException> failures)
      throws SQLException {
    var ranking =
        new Ranking(dialect, sessions, new Ranking.Incumbent(chosen, stalled, locked, clusterId));
    if (ranking.writable().isEmpty()) {
      return sessions.keySet().stream().findFirst().orElseThrow(() -> dialect.explain(failures));
    }
    Ranking.Result result;
    try {
      result = ranking.decide();
    } catch (Ranking.Undecided e) {
      choose(null);
      throw e;
    }
    if (!rivals.containsAll(result.rivals())) {
      LOG.atWarn()
          .addKeyValue("primary", result.winner())
          .addKeyValue("others", result.rivals())
          .log("other database hosts accept writes too; stop them or make them read-only");
    }
    aliases =
        ranking.writable().stream()
            .filter(each -> !result.rivals().contains(each))
            .collect(Collectors.toSet());
    rivals = result.rivals();
    clusterId = result.clusterId();
    choose(result.winner());
    return result.winner();
  }

  private synchronized void choose(@Nullable Address address) {
    Address before = chosen;
    chosen = address;
    if (before != null && !before.equals(address)) {
      CompletableFuture<?> replaced = nextChoice;
      nextChoice = new CompletableFuture<>();
      replaced.complete(null);
      if (address != null) {
        LOG.atInfo().addKeyValue("host", address).log("another database host takes writes");
      }
      left.add(before);
      Watch watching = watch;
      if (watching != null) {
        watching.changed.run();
      }
    }
  }

  /** Checks the addresses in the background, unless that was done a moment ago. Never blocks. */
  void checkSoon() {
    Watch watching = watch;
    if (watching != null
        && System.nanoTime() - checkedNanos >= CHECK_PERIOD.toNanos() * 9 / 10
        && checking.compareAndSet(false, true)) {
      checkedNanos = System.nanoTime();
      THREADS.execute(() -> {
        try {
          check(watching.login);
        } catch (SQLException e) {
          LOG.atDebug().addKeyValue("error", e.getMessage()).log("no primary was found");
        } finally {
          checking.set(false);
          closeProbesIfClosed();
        }
      });
    }
  }

  private void check(Login login) throws SQLException {
    List<Address> all = addresses();
    Address current = chosen;
    probes.keySet().stream()
        .filter(address -> address.equals(current) || !all.contains(address))
        .forEach(address -> close(probes.remove(address)));
    if (current != null && !all.contains(current)) {
      // The former server must not be used even if the new one is unreachable.
      choose(all.size() == 1 ? all.getFirst() : null);
      return;
    }
    boolean rivalsDue = System.nanoTime() - electedNanos >= RIVAL_PERIOD.toNanos();
    List<CompletableFuture<Boolean>> others =
        all.stream()
            .filter(address -> !address.equals(current) && !aliases.contains(address))
            .filter(address -> rivalsDue || !rivals.contains(address))
            .map(address ->
                probing.computeIfAbsent(address, _ -> start(() -> probe(login, address))))
            .toList();
    boolean found = anyTrue(others);
    // A silent host doesn't delay the next check, which takes its result if it has one by then.
    probing.values().removeIf(probe -> probe.isDone() && (found || !isTrue(probe)));
    if (found) {
      close(elect(login, all, new LinkedHashMap<>()).connection());
    }
  }

  private static boolean isTrue(CompletableFuture<Boolean> result) {
    return result.state() == Future.State.SUCCESS && result.resultNow();
  }

  /** Returns whether the server at an address accepts writes. */
  private boolean probe(Login login, Address address) {
    Connection connection = probes.remove(address);
    try {
      boolean takesWrites;
      if (connection == null) {
        Session session = login.at(address);
        connection = session.connection();
        takesWrites = session.takesWrites();
      } else {
        takesWrites = dialect.takesWrites(connection);
      }
      if (!takesWrites) {
        probes.put(address, connection);
        closeProbesIfClosed();
        return false;
      }
      close(connection);
      return true;
    } catch (SQLException e) {
      LOG.atTrace().addKeyValue("host", address).log("a host cannot be checked");
      close(connection);
      return false;
    }
  }

  private static void closeUnless(@Nullable Session used, CompletableFuture<Session> attempt) {
    var _ =
        attempt.thenAccept(session -> {
          if (!session.equals(used)) {
            close(session.connection());
          }
        });
  }

  private static void close(@Nullable Connection connection) {
    try {
      if (connection != null) {
        connection.close();
      }
    } catch (SQLException e) {
      LOG.debug("closing a connection failed", e);
    }
  }

  private void closeProbesIfClosed() {
    if (watch == null) {
      probes.keySet().forEach(address -> close(probes.remove(address)));
    }
  }

  @Override
  public void close() {
    watch = null;
    closeProbesIfClosed();
  }
}
