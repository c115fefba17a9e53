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
 * Chooses the single server that an instance uses from among the addresses of an endpoint's hosts.
 * Thread-safe.
 *
 * <p>An election queries all addresses in parallel, and picks the most up-to-date of the servers
 * that accept writes ({@link Ranking}). If those servers cannot be ordered, none is used. An
 * election runs when the chosen server fails or stalls, when its host name stops resolving to its
 * address, and when another server starts accepting writes. The drivers' own multi-host support
 * isn't used because it picks the first server that responds, which may be a former primary.
 */
public final class Hosts implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Hosts.class);

  /** The interval between checks of the other addresses. */
  private static final Duration CHECK_PERIOD = Duration.ofSeconds(1);

  /** How often the primary is selected again while several servers are writable. */
  private static final Duration RIVAL_PERIOD = Duration.ofSeconds(5);

  /** How long to wait for the remaining servers after finding one that accepts writes. */
  static final Duration OTHERS_WAIT = Duration.ofSeconds(2);

  /** A shorter wait than {@link #OTHERS_WAIT}, used for a server that has already timed out. */
  private static final Duration STALLED_WAIT = Duration.ofMillis(300);

  /** Runs calls that may block on a server, so that the caller can stop waiting for them. */
  static final Executor THREADS = task -> Thread.ofVirtual().name("rowan-hosts").start(task);

  private final List<String> hosts;
  private final Dialect dialect;
  private final UUID id = UUID.randomUUID();
  private final ReentrantLock electing = new ReentrantLock();
  private final AtomicBoolean checking = new AtomicBoolean();

  /**
   * Connections to the standbys. They stay open so that the periodic check for a promotion doesn't
   * have to log in.
   */
  private final Map<Address, Connection> probes = new ConcurrentHashMap<>();

  /**
   * The queries that ask the other servers whether they accept writes, kept until their results are
   * read. Accessed only by the periodic check.
   */
  private final Map<Address, CompletableFuture<Boolean>> probing = new HashMap<>();

  /**
   * Previously chosen addresses. Long-running calls to them are allowed to continue unless the
   * server has changed.
   */
  private final Set<Address> previouslyChosen = ConcurrentHashMap.newKeySet();

  /**
   * The address of the server in use. Null until a server has been chosen, and while it is unclear
   * which of several primaries is current.
   */
  private volatile @Nullable Address chosen;

  /** Completes when the chosen server is replaced. */
  private volatile CompletableFuture<?> nextChoice = new CompletableFuture<>();

  /** All addresses of the server in use, as of the time it was last chosen. */
  private volatile Set<Address> aliases = Set.of();

  /** The addresses of the other servers that accepted writes when a server was last chosen. */
  private volatile Set<Address> rivals = Set.of();

  /** See {@link Ranking.Result#clusterId}. */
  private volatile long clusterId;

  /** Whether a call to the current server has timed out since that server was last chosen. */
  private volatile boolean callTimedOut;

  /** Whether a call that timed out was a commit. */
  private volatile boolean commitTimedOut;

  /** Whether a call that timed out was waiting for a lock. */
  private volatile boolean lockWaitTimedOut;

  private volatile boolean unreachable;
  private volatile long electedNanos = System.nanoTime();
  private volatile long checkedNanos = System.nanoTime();
  private volatile @Nullable Watch watch;

  /**
   * A host as named in the endpoint, and one of its IP addresses if it has any.
   *
   * @param owner identifies the {@link Hosts} object, so that stores in the same process don't
   *     close each other's sockets
   */
  public record Address(String host, @Nullable InetAddress ip, UUID owner) {
    /** Returns the {@linkplain SocketGroups group} of the sockets that connect to this address. */
    public String socketGroup() {
      return SocketGroups.subgroup(owner.toString(), this);
    }

    @Override
    public String toString() {
      return ip == null || host.contains(ip.getHostAddress())
          ? host
          : host + " (" + ip.getHostAddress() + ")";
    }
  }

  /** A newly opened connection, and whether its server accepts writes. */
  public record Session(Connection connection, boolean acceptsWrites) {}

  /** Connects to a single address. Implementations must apply their own timeout. */
  public interface Login {
    Session at(Address address) throws SQLException;
  }

  /** The database-specific parts of choosing a server. */
  public interface Dialect {
    /** Returns the DNS name to resolve for a host, or null for a Unix socket. */
    @Nullable String name(String host);

    boolean acceptsWrites(Connection connection) throws SQLException;

    Candidate examine(Connection connection) throws SQLException;

    /** Returns the members of a cluster that are missing commits. */
    default Set<Address> behind(Map<Address, Connection> members) throws SQLException {
      return Set.of();
    }

    /** Returns the error that best explains why no address could be used. */
    SQLException explain(List<SQLException> failures);
  }

  private record Watch(Login login, Runnable changed) {}

  /**
   * @param hosts the hosts in order of preference, which breaks ties between equivalent servers
   */
  public Hosts(List<String> hosts, Dialect dialect) {
    this.hosts = List.copyOf(hosts);
    this.dialect = dialect;
  }

  /**
   * Enables {@link #checkSoon}.
   *
   * @param changed called when a different server is chosen, to close the connections to the
   *     previous one
   */
  void watch(Login login, Runnable changed) {
    watch = new Watch(login, changed);
  }

  /** Connects to the primary, or to a read-only server if no server accepts writes. */
  public Session connect(Login login) throws SQLException {
    try {
      Session session = connectToChosen(login);
      unreachable = !session.acceptsWrites();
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
    if (current != null && !callTimedOut && all.contains(current)) {
      CompletableFuture<Session> attempt = start(() -> login.at(current));
      // Stop waiting for the login as soon as another server is chosen, because this one may be
      // hanging.
      CompletableFuture.anyOf(attempt, replaced).exceptionally(_ -> current).join();
      if (attempt.state() == Future.State.SUCCESS
          && attempt.resultNow().acceptsWrites()
          && !replaced.isDone()) {
        return attempt.resultNow();
      }
      attempts.put(current, attempt);
    }
    electing.lock();
    try {
      // Another thread may have chosen a different server in the meantime.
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

  /** Returns whether the last connection attempt failed to find a primary. */
  boolean isUnreachable() {
    return unreachable;
  }

  /**
   * Records that the server behind the chosen address has changed. Calls that are still waiting for
   * the previous server are aborted, because they would prevent the instance from recovering.
   */
  synchronized void serverChanged() {
    previouslyChosen.stream()
        .filter(address -> !address.equals(chosen))
        .forEach(address -> SocketGroups.closeAll(address.socketGroup()));
    previouslyChosen.clear();
  }

  /** Closes the sockets to all addresses. */
  void disconnect() {
    SocketGroups.closeAll(id.toString());
  }

  /** Records that the chosen server didn't respond in time. */
  void timedOut(boolean committing) {
    callTimedOut = true;
    if (committing) {
      commitTimedOut = true;
    }
  }

  /** Records that a statement timed out waiting for a lock, such as one held by a backup. */
  void lockTimedOut() {
    callTimedOut = true;
    lockWaitTimedOut = true;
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
        // Keep the current address, because a failed DNS lookup doesn't mean that the address has
        // changed. If there is no current address, the driver will report the error.
        Address current = chosen;
        all.add(
            current != null && current.host.equals(host) ? current : new Address(host, null, id));
      }
    }
    return all;
  }

  /**
   * Chooses a server and returns its session.
   *
   * @param attempts the login attempts that the caller has already started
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
          case RUNNING, CANCELLED -> LOG.atDebug().addKeyValue("host", address).log("no response");
        }
      }
      Address winner = winner(sessions, failures);
      kept = sessions.get(winner);
      return requireNonNull(kept);
    } finally {
      callTimedOut = false;
      commitTimedOut = false;
      lockWaitTimedOut = false;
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
   * Waits until a server accepts writes, or until every server has responded once. Standbys are
   * polled repeatedly in the meantime, because one may be promoted while other hosts are
   * unresponsive.
   */
  private static void awaitPrimary(Login login, Map<Address, CompletableFuture<Session>> attempts) {
    var answered = CompletableFuture.allOf(attempts.values().toArray(CompletableFuture[]::new));
    while (!anyTrue(
            attempts.values().stream().map(each -> each.thenApply(Session::acceptsWrites)).toList())
        && !answered.isDone()) {
      attempts.replaceAll((address, attempt) -> {
        if (attempt.state() != Future.State.SUCCESS || attempt.resultNow().acceptsWrites()) {
          return attempt;
        }
        closeUnless(null, attempt);
        return start(() -> login.at(address));
      });
    }
  }

  /** Returns whether any of the results is true, waiting at most one {@link #CHECK_PERIOD}. */
  private static boolean anyTrue(List<CompletableFuture<Boolean>> results) {
    var found = new CompletableFuture<Boolean>();
    CompletableFuture<?>[] seen =
        results.stream()
            .map(each -> each.thenApply(result -> result && found.complete(true)))
            .toArray(CompletableFuture[]::new);
    var _ = CompletableFuture.allOf(seen).whenComplete((_, _) -> found.complete(false));
    return found.completeOnTimeout(false, CHECK_PERIOD.toNanos(), TimeUnit.NANOSECONDS).join();
  }

  /**
   * Waits for all login attempts, but only briefly once a server that accepts writes has been
   * found.
   */
  private void await(Map<Address, CompletableFuture<Session>> attempts) {
    CompletableFuture<?> writable = new CompletableFuture<Void>();
    List<CompletableFuture<?>> pending = new ArrayList<>();
    attempts.forEach((address, attempt) -> {
      CompletableFuture<Void> finished = new CompletableFuture<>();
      long waitNanos =
          (callTimedOut && address.equals(chosen) ? STALLED_WAIT : OTHERS_WAIT).toNanos();
      var _ =
          writable.thenRun(() -> finished.completeOnTimeout(null, waitNanos, TimeUnit.NANOSECONDS));
      var _ =
          attempt.whenComplete((session, _) -> {
            if (session != null && session.acceptsWrites()) {
              writable.complete(null);
            }
            finished.complete(null);
          });
      pending.add(finished);
    });
    pending.forEach(CompletableFuture::join);
  }

  /**
   * Chooses the best server that accepts writes. If there is none, returns any server that
   * responded.
   */
  private Address winner(Map<Address, Session> sessions, List<SQLException> failures)
      throws SQLException {
    var ranking =
        new Ranking(
            dialect,
            sessions,
            new Ranking.Incumbent(chosen, commitTimedOut, lockWaitTimedOut, clusterId));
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
        LOG.atInfo()
            .addKeyValue("host", address)
            .log("switched to another database host that accepts writes");
      }
      previouslyChosen.add(before);
      Watch watching = watch;
      if (watching != null) {
        watching.changed.run();
      }
    }
  }

  /**
   * Checks in the background whether the primary has changed, unless that was checked very
   * recently. Never blocks.
   */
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
      // The chosen address is stale, so stop using it even if the new address is unreachable.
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
    // Keep unfinished probes instead of waiting for them, so that an unresponsive host doesn't
    // delay the next check. That check uses any results that have arrived by then.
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
      boolean acceptsWrites;
      if (connection == null) {
        Session session = login.at(address);
        connection = session.connection();
        acceptsWrites = session.acceptsWrites();
      } else {
        acceptsWrites = dialect.acceptsWrites(connection);
      }
      if (!acceptsWrites) {
        probes.put(address, connection);
        closeProbesIfClosed();
        return false;
      }
      close(connection);
      return true;
    } catch (SQLException e) {
      LOG.atTrace().addKeyValue("host", address).log("cannot check a host");
      close(connection);
      return false;
    }
  }

  /** Closes in the background, because closing waits for any query that the ranking abandoned. */
  private static void closeUnless(@Nullable Session used, CompletableFuture<Session> attempt) {
    var _ =
        attempt.thenAcceptAsync(
            session -> {
              if (!session.equals(used)) {
                close(session.connection());
              }
            },
            THREADS);
  }

  private static void close(@Nullable Connection connection) {
    try {
      if (connection != null) {
        connection.close();
      }
    } catch (SQLException e) {
      LOG.debug("could not close a connection", e);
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
