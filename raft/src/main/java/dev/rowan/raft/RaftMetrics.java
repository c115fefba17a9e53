package dev.rowan.raft;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * The counters and timings of a member since it was opened, for use in metrics. Thread safe and
 * lock-free.
 */
public final class RaftMetrics {
  /** The duration above which a read index request counts as slow. etcd uses the same threshold. */
  private static final Duration SLOW_READ = Duration.ofMillis(500);

  private final ConcurrentMap<Long, PeerTraffic> peers = new ConcurrentHashMap<>();
  private final LongAdder readsFailed = new LongAdder();
  private final LongAdder readsSlow = new LongAdder();
  private final LongAdder earlyElections = new LongAdder();
  private volatile Observer observer = new Unobserved();

  public RaftMetrics() {}

  /** Receives each measured duration. It is called on threads that must not block. */
  public interface Observer {
    /** Reports the duration of an fsync of the log. */
    void synced(long nanos);

    /**
     * Reports the round-trip time of a ping, which includes waiting for earlier calls on the same
     * connection.
     */
    void pingCompleted(long peerId, long nanos);

    /**
     * Reports that a snapshot has been received and written to disk.
     *
     * @param nanos the time since the snapshot was requested
     * @param syncNanos the part of {@code nanos} that the fsync took
     */
    void received(long nanos, long syncNanos);
  }

  private static final class Unobserved implements Observer {
    @Override
    public void synced(long nanos) {}

    @Override
    public void pingCompleted(long peerId, long nanos) {}

    @Override
    public void received(long nanos, long syncNanos) {}
  }

  /** The counters for the traffic with one other member. Thread safe. */
  public static final class PeerTraffic {
    private final LongAdder bytesSent = new LongAdder();
    private final LongAdder bytesReceived = new LongAdder();
    private final LongAdder sendFailures = new LongAdder();
    private final LongAdder receiveFailures = new LongAdder();
    private final LongAdder snapshotsSent = new LongAdder();
    private final LongAdder snapshotSendFailures = new LongAdder();
    private final LongAdder snapshotsReceived = new LongAdder();
    private final LongAdder snapshotReceiveFailures = new LongAdder();
    private final AtomicInteger snapshotsInFlight = new AtomicInteger();
    private volatile boolean connected;

    PeerTraffic() {}

    public void sent(int bytes) {
      bytesSent.add(bytes);
    }

    public void received(int bytes) {
      bytesReceived.add(bytes);
    }

    public void sendFailed() {
      sendFailures.increment();
    }

    public void receiveFailed() {
      receiveFailures.increment();
    }

    public void connected(boolean now) {
      connected = now;
    }

    public void snapshotSendStarted() {
      snapshotsInFlight.incrementAndGet();
    }

    public void snapshotSent(boolean complete) {
      snapshotsInFlight.decrementAndGet();
      (complete ? snapshotsSent : snapshotSendFailures).increment();
    }

    public void snapshotReceived(boolean complete) {
      (complete ? snapshotsReceived : snapshotReceiveFailures).increment();
    }

    /** Returns the total size of the frames sent, excluding TLS overhead. */
    public long bytesSent() {
      return bytesSent.sum();
    }

    /** Returns the total size of the frames received, excluding TLS overhead. */
    public long bytesReceived() {
      return bytesReceived.sum();
    }

    /** Returns the number of calls that could not be sent or that timed out. */
    public long sendFailures() {
      return sendFailures.sum();
    }

    /** Returns the number of calls from the member that could not be read. */
    public long receiveFailures() {
      return receiveFailures.sum();
    }

    /** Returns the number of snapshots that were sent completely. */
    public long snapshotsSent() {
      return snapshotsSent.sum();
    }

    /** Returns the number of snapshots that could not be sent completely. */
    public long snapshotSendFailures() {
      return snapshotSendFailures.sum();
    }

    /** Returns the number of snapshots that are currently being sent. */
    public int snapshotsInFlight() {
      return snapshotsInFlight.get();
    }

    /** Returns the number of snapshots that were received completely. */
    public long snapshotsReceived() {
      return snapshotsReceived.sum();
    }

    /** Returns the number of snapshots that arrived incomplete or damaged. */
    public long snapshotReceiveFailures() {
      return snapshotReceiveFailures.sum();
    }

    /** Returns whether the member responded to the last ping. */
    public boolean connected() {
      return connected;
    }
  }

  public PeerTraffic of(long peerId) {
    return peers.computeIfAbsent(peerId, unknown -> new PeerTraffic());
  }

  public void readIndexCompleted(long nanos, boolean known) {
    if (!known) {
      readsFailed.increment();
    }
    if (nanos > SLOW_READ.toNanos()) {
      readsSlow.increment();
    }
  }

  public void earlyElectionStarted() {
    earlyElections.increment();
  }

  public Observer observer() {
    return observer;
  }

  /** Sets the observer that receives the measured durations. */
  public void setObserver(Observer to) {
    observer = to;
  }

  /** Returns the traffic counters, keyed by member id. */
  public Map<Long, PeerTraffic> peers() {
    return Map.copyOf(peers);
  }

  /** Returns the number of read index requests that timed out. */
  public long readsFailed() {
    return readsFailed.sum();
  }

  /**
   * Returns the number of read index requests that took more than half a second, including failed
   * ones.
   */
  public long readsSlow() {
    return readsSlow.sum();
  }

  /**
   * Returns the number of elections that this member started before the election timeout had
   * expired.
   */
  public long earlyElections() {
    return earlyElections.sum();
  }
}
