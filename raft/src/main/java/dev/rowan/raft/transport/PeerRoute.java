package dev.rowan.raft.transport;

import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.RaftConfig;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages the connections to one other member. Thread-safe and non-blocking.
 *
 * <ul>
 *   <li>If an address fails, the next one is dialled immediately, until all have been tried.
 *   <li>If the addresses change, a working connection stays in use until a new address responds,
 *       because the member may not move until it restarts.
 *   <li>If the member can't be dialled but has a connection to this member, it is asked to open a
 *       reverse connection, which is then used like a dialled one.
 * </ul>
 */
final class PeerRoute {
  /**
   * The number of election timeouts between attempts to replace a connection to a stale address.
   */
  private static final int REPLACE_AFTER_ELECTIONS = 10;

  /**
   * The kind of traffic that a connection carries. Large messages have their own connection so that
   * heartbeats don't queue behind them.
   */
  enum Lane {
    SMALL,
    LARGE
  }

  /** Holds the connection for one {@link Lane}. Modified only under the route's lock. */
  private static final class Slot {
    volatile @Nullable PeerLink link;

    /**
     * The member's addresses at the time of the last connection attempt. An empty list makes the
     * next attempt skip the backoff.
     */
    List<PeerAddress> dialled = List.of();

    long dialledNanos;

    boolean isUsable() {
      PeerLink now = link;
      return now != null && now.isUsable();
    }
  }

  private final long peerId;
  private final RaftConfig config;
  private final PeerLinks links;
  private final PeerThreads threads;
  private final Slot small = new Slot();
  private final Slot large = new Slot();

  /** The addresses at which no process was listening on the last connection attempt. */
  private final Set<PeerAddress> refused = new HashSet<>();

  private volatile String raftAddress;

  /** Selects the address to dial, and is incremented when that address fails. */
  private int turn;

  private boolean closed;

  PeerRoute(
      long peerId, String raftAddress, RaftConfig config, PeerLinks links, PeerThreads threads) {
    this.peerId = peerId;
    this.raftAddress = raftAddress;
    this.config = config;
    this.links = links;
    this.threads = threads;
  }

  String raftAddress() {
    return raftAddress;
  }

  void raftAddress(String now) {
    raftAddress = now;
  }

  List<PeerAddress> addresses() {
    return config.directory().addresses(peerId, raftAddress, links.listensSecurely());
  }

  private Slot slot(Lane lane) {
    return lane == Lane.SMALL ? small : large;
  }

  /** Returns the lane's connection, or null if an attempt to connect has just failed. */
  @Nullable PeerLink link(Lane lane) {
    PeerLink link = slot(lane).link;
    List<PeerAddress> addresses = addresses();
    if (link == null || !link.isOpen() || !link.isDialledToAnyOf(addresses)) {
      link = reconnectIfDue(lane, addresses);
    }
    return link != null && link.isOpen() ? link : null;
  }

  private synchronized @Nullable PeerLink reconnectIfDue(Lane lane, List<PeerAddress> addresses) {
    Slot slot = slot(lane);
    PeerLink link = slot.link;
    if (link != null && link.isPlainCallBack() && !links.admitsPlain()) {
      link.forceClose();
      slot.link = null;
    }
    Duration pause =
        link != null && link.isOpen()
            ? config.timing().election().multipliedBy(REPLACE_AFTER_ELECTIONS)
            : config.timing().heartbeat();
    if (!addresses.equals(slot.dialled)
        || System.nanoTime() - slot.dialledNanos >= pause.toNanos()) {
      dial(lane, addresses.size());
    }
    return slot.link;
  }

  /**
   * Dials the member's next address.
   *
   * @param attempts the maximum number of addresses to try
   */
  private void dial(Lane lane, int attempts) {
    if (closed) {
      return;
    }
    Slot slot = slot(lane);
    slot.dialled = addresses();
    slot.dialledNanos = System.nanoTime();
    PeerAddress address = next();
    PeerLink newLink = links.dial(peerId, address, config.timing().election()).shared();
    if (!slot.isUsable()) {
      use(slot, newLink);
    }
    newLink.whenGreeted(greeted -> dialled(lane, address, newLink, greeted, attempts - 1));
  }

  /** Returns the address to dial next. */
  synchronized PeerAddress next() {
    List<PeerAddress> addresses = addresses();
    return addresses.get(Math.floorMod(turn, addresses.size()));
  }

  private synchronized void dialled(
      Lane lane, PeerAddress address, PeerLink newLink, boolean greeted, int attemptsLeft) {
    Slot slot = slot(lane);
    recordAttempt(address, newLink, greeted);
    if (greeted && closed) {
      newLink.forceClose();
    } else if (greeted) {
      use(slot, newLink);
    } else {
      boolean current = newLink.equals(slot.link);
      if (current) {
        links.askToCallBack(peerId, lane);
      }
      if (attemptsLeft > 0 && (current || slot.isUsable())) {
        dial(lane, attemptsLeft);
      }
    }
  }

  private synchronized void recordAttempt(PeerAddress address, PeerLink newLink, boolean greeted) {
    if (!greeted && address.equals(next())) {
      turn++;
    }
    if (newLink.nobodyListens()) {
      refused.add(address);
    } else if (greeted) {
      refused.clear();
    } else {
      refused.remove(address);
    }
  }

  /**
   * Replaces a lane's connection. A working old connection stays open for a while, so that its
   * pending calls still receive their replies.
   */
  private void use(Slot slot, PeerLink link) {
    PeerLink old = slot.link;
    slot.link = link;
    if (old == null || old.equals(link)) {
      return;
    }
    if (old.isUsable()) {
      long millis = config.timing().proposal().toMillis();
      var _ = threads.raft().schedule(old::forceClose, millis, TimeUnit.MILLISECONDS);
    } else {
      old.forceClose();
    }
  }

  /**
   * Returns a connection for a snapshot transfer, which the caller must close. If the member can't
   * be dialled, returns the shared connection for large messages instead.
   */
  synchronized PeerLink transferLink(Duration greetingMax) {
    PeerLink shared = large.link;
    if (shared != null
        && shared.isUsable()
        && !shared.isDialledToAnyOf(addresses())
        && link(Lane.LARGE) != null) {
      return shared;
    }
    PeerAddress address = next();
    PeerLink newLink = links.dial(peerId, address, greetingMax);
    newLink.whenGreeted(greeted -> {
      recordAttempt(address, newLink, greeted);
      if (!greeted && !large.isUsable()) {
        links.askToCallBack(peerId, Lane.LARGE);
      }
    });
    return newLink;
  }

  /**
   * Adopts a connection that the other member opened. Returns false if the lane already has a
   * working connection.
   */
  synchronized boolean adoptCallBack(Lane lane, Supplier<PeerLink> link) {
    Slot slot = slot(lane);
    if (closed || slot.isUsable()) {
      return false;
    }
    refused.clear();
    slot.dialled = addresses();
    slot.dialledNanos = System.nanoTime();
    use(slot, link.get().shared());
    if (lane == Lane.SMALL && !large.isUsable()) {
      links.askToCallBack(peerId, Lane.LARGE);
    }
    return true;
  }

  /** Lets the next call skip the backoff that follows a failed attempt. */
  synchronized void resetBackoff() {
    refused.clear();
    for (Slot slot : List.of(small, large)) {
      PeerLink link = slot.link;
      if (link == null || !link.isOpen()) {
        slot.dialled = List.of();
      }
    }
  }

  /** Returns whether every address refused the latest connection attempt. */
  synchronized boolean nobodyListens() {
    return !small.isUsable() && refused.containsAll(addresses());
  }

  /** Returns the reason why the lane has no connection. */
  String failure(Lane lane) {
    PeerLink link = slot(lane).link;
    return link == null ? "not connected yet" : link.failure();
  }

  synchronized void close() {
    closed = true;
    for (Slot slot : List.of(small, large)) {
      PeerLink link = slot.link;
      if (link != null) {
        link.forceClose();
      }
    }
  }
}
