package dev.rowan.raft;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** A member's counters and timings since it was opened, for metrics. Any thread; takes no locks. */
public final class RaftMeasures {
  /** Time above which a read index is slow. etcd's. */
  private static final Duration SLOW_READ = Duration.ofMillis(500);

  private final ConcurrentMap<Long, OfPeer> peers = new ConcurrentHashMap<>();
  private final LongAdder readsFailed = new LongAdder();
  private final LongAdder readsSlow = new LongAdder();
  private final LongAdder earlyElections = new LongAdder();
  private volatile Observer observer = new Unobserved();

  public RaftMeasures() {}

  /** Receives each duration, on threads that must not block. */
  public interface Observer {
    /** An fsync of the log. */
    void synced(long nanos);

    /** The round trip of a ping, which waits for earlier calls of its connection. */
    void answered(long peerId, long nanos);

    /**
     * A snapshot that was received and is on the disk.
     *
     * @param nanos since the request
     * @param syncNanos the part of {@code nanos} that the fsync took
     */
    void received(long nanos, long syncNanos);
  }

  private static final class Unobserved implements Observer {
    @Override
    public void synced(long nanos) {}

    @Override
    public void answered(long peerId, long nanos) {}

    @Override
    public void received(long nanos, long syncNanos) {}
  }

  /** The traffic with one other member. Any thread. */
  public static final class OfPeer {
    private final LongAdder bytesSent = new LongAdder();
    private final LongAdder bytesReceived = new LongAdder();
    private final LongAdder sendFailures = new LongAdder();
    private final LongAdder receiveFailures = new LongAdder();
    private final LongAdder statesSent = new LongAdder();
    private final LongAdder statesNotSent = new LongAdder();
    private final LongAdder statesReceived = new LongAdder();
    private final LongAdder statesNotReceived = new LongAdder();
    private final AtomicInteger statesUnderWay = new AtomicInteger();
    private volatile boolean connected;

    OfPeer() {}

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

    public void stateBegins() {
      statesUnderWay.incrementAndGet();
    }

    public void stateSent(boolean whole) {
      statesUnderWay.decrementAndGet();
      (whole ? statesSent : statesNotSent).increment();
    }

    public void stateReceived(boolean whole) {
      (whole ? statesReceived : statesNotReceived).increment();
    }

    /** Bytes of frames sent, without TLS. */
    public long bytesSent() {
      return bytesSent.sum();
    }

    /** Bytes of frames received, without TLS. */
    public long bytesReceived() {
      return bytesReceived.sum();
    }

    /** Calls that could not be sent, or got no reply in time. */
    public long sendFailures() {
      return sendFailures.sum();
    }

    /** Calls of the member that could not be read. */
    public long receiveFailures() {
      return receiveFailures.sum();
    }

    /** Snapshots sent whole. */
    public long statesSent() {
      return statesSent.sum();
    }

    /** Snapshots that were not sent to the end. */
    public long statesNotSent() {
      return statesNotSent.sum();
    }

    /** Snapshots that are being sent. */
    public int statesUnderWay() {
      return statesUnderWay.get();
    }

    /** Snapshots received whole. */
    public long statesReceived() {
      return statesReceived.sum();
    }

    /** Snapshots that were not received to the end, or were damaged. */
    public long statesNotReceived() {
      return statesNotReceived.sum();
    }

    /** Whether the member answered the last ping. */
    public boolean connected() {
      return connected;
    }
  }

  public OfPeer of(long peerId) {
    return peers.computeIfAbsent(peerId, unknown -> new OfPeer());
  }

  public void readIndexAnswered(long nanos, boolean known) {
    if (!known) {
      readsFailed.increment();
    }
    if (nanos > SLOW_READ.toNanos()) {
      readsSlow.increment();
    }
  }

  public void stoodEarly() {
    earlyElections.increment();
  }

  public Observer observer() {
    return observer;
  }

  /** Sets the observer of the durations. */
  public void setObserver(Observer to) {
    observer = to;
  }

  /** The traffic by member. */
  public Map<Long, OfPeer> peers() {
    return Map.copyOf(peers);
  }

  /** Read indexes that timed out. */
  public long readsFailed() {
    return readsFailed.sum();
  }

  /** Read indexes that took more than half a second, failed ones included. */
  public long readsSlow() {
    return readsSlow.sum();
  }

  /** Elections for which this member stood before the election timeout. */
  public long earlyElections() {
    return earlyElections.sum();
  }
}
