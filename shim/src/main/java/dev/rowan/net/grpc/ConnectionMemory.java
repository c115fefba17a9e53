package dev.rowan.net.grpc;

import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import io.grpc.Attributes;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Charges the pool for one gRPC connection's open calls, incomplete requests, and responses that
 * the client has not read. It also detects that the client has stalled, for {@link ConnectionCuts}.
 *
 * <p>Confined to the connection's event loop; other threads only read its usage. The pool is
 * updated in coarse steps, so that a small call doesn't have to write to shared memory.
 */
final class ConnectionMemory {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionMemory.class);

  /** Messages of at least this size are always counted. {@link #CALL_BYTES} covers smaller ones. */
  static final int LARGE_BYTES = 4 * 1024;

  /** Requests below this size are refused only if the pool is exhausted. */
  private static final int SMALL_REQUEST_BYTES = 64 * 1024;

  /** A deliberately high estimate of the memory for a call, excluding its messages. */
  private static final int CALL_BYTES = 8 * 1024;

  /** The granularity of the reports to the pool, which is also the maximum error. */
  private static final int STEP_BYTES = 16 * 1024;

  /** The call attribute that refers to the memory tracker of the call's connection. */
  static final Attributes.Key<ConnectionMemory> KEY = Attributes.Key.create("rowan.memory");

  static final Duration CHECK_PERIOD = Duration.ofSeconds(1);

  /**
   * A client is slow in a period in which it transfers less than this, and less than is buffered.
   */
  private static final long PROMPT_BYTES = 128 << 10;

  /** The number of slow periods in a row after which a client has stalled. */
  static final int SLOW_PERIODS_MAX = 3;

  private final MemoryPool pool;
  private final ConnectionCuts cuts;
  private final Channel channel;
  private final AtomicBoolean cut = new AtomicBoolean();
  private final Usage calls = new Usage(Account.CALLS);
  private final Usage requests = new Usage(Account.REQUESTS);
  private final Usage buffers = new Usage(Account.NETWORK);

  /** The size of the responses that gRPC has accepted but not yet passed on as frames. */
  private final AtomicLong pendingBytes = new AtomicLong();

  private boolean closed;
  private boolean checking;
  private long transferredBytes;
  private int slowPeriods;

  private final class Usage {
    final Account account;
    long bytes;
    volatile long reported;

    Usage(Account account) {
      this.account = account;
    }

    /** Returns whether the change was reported. */
    boolean add(long more) {
      bytes += more;
      boolean due = !closed && Math.abs(bytes - reported) >= STEP_BYTES;
      if (due) {
        report(bytes);
      }
      return due;
    }

    void report(long now) {
      long change = now - reported;
      reported = now;
      pool.add(account, change);
    }
  }

  ConnectionMemory(MemoryPool pool, ConnectionCuts cuts, Channel channel) {
    this.pool = pool;
    this.cuts = cuts;
    this.channel = channel;
  }

  void callOpened() {
    if (calls.add(CALL_BYTES)) {
      cuts.checkCalls();
    }
  }

  void callClosed() {
    var _ = calls.add(-CALL_BYTES);
  }

  /**
   * Adds buffered bytes, or subtracts those that have been transferred if the number is negative.
   */
  void add(long more) {
    transferredBytes += Math.max(0, -more);
    if (buffers.add(more) && !checking) {
      scheduleCheck();
    }
  }

  /** Like {@link #add}, for a request that is still arriving, whose growth is progress too. */
  void addIncomplete(long more) {
    transferredBytes += Math.abs(more);
    if (requests.add(more) && !checking) {
      scheduleCheck();
    }
  }

  /** Returns whether there is memory to keep receiving a request of which this much has arrived. */
  boolean admitsIncomplete(long ownBytes) {
    if (pool.free(Account.NETWORK) < 0) {
      return false;
    }
    return ownBytes < SMALL_REQUEST_BYTES
        || pool.free(Account.REQUESTS) >= 0
        || pool.used(Account.REQUESTS) - ownBytes <= cuts.otherRequestBytesMax();
  }

  /**
   * Accounts for a response before it is passed to gRPC. Responses can pile up there, because gRPC
   * writes them only after the event loop has handled all received requests, of which there may be
   * thousands. May be called from any thread.
   */
  void addPending(long bytes) {
    pool.add(Account.NETWORK, bytes);
    pendingBytes.addAndGet(bytes);
  }

  /** Ends {@link #addPending} once the event loop has run the flush that gRPC has just queued. */
  void flushed(long bytes) {
    try {
      channel.eventLoop().execute(() -> removePending(bytes));
    } catch (RejectedExecutionException e) {
      removePending(bytes);
    }
  }

  private void removePending(long bytes) {
    long pending = pendingBytes.getAndUpdate(was -> Math.max(0, was - bytes));
    pool.add(Account.NETWORK, -Math.min(pending, bytes));
  }

  /** Counts a response's frame in place of its pending bytes. */
  void addResponseFrame(int frameBytes) {
    add(frameBytes);
    removePending(frameBytes);
  }

  private void scheduleCheck() {
    long expectedBytes = Math.min(buffers.bytes + requests.bytes, PROMPT_BYTES);
    checking = !closed && expectedBytes >= STEP_BYTES;
    transferredBytes = 0;
    if (checking) {
      var _ =
          channel
              .eventLoop()
              .schedule(() -> check(expectedBytes), CHECK_PERIOD.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  private void check(long expectedBytes) {
    boolean slow = transferredBytes < expectedBytes && buffers.bytes + requests.bytes >= STEP_BYTES;
    slowPeriods = slow ? slowPeriods + 1 : 0;
    cuts.setStalled(this, slowPeriods >= SLOW_PERIODS_MAX && !closed && !isCut());
    scheduleCheck();
  }

  /**
   * Returns whether the connection is being forcibly closed, so that further work for it would be
   * wasted. May be called from any thread.
   */
  boolean isCut() {
    return cut.get();
  }

  long callBytes() {
    return calls.reported;
  }

  long requestBytes() {
    return requests.reported;
  }

  long bufferedBytes() {
    return buffers.reported + requests.reported;
  }

  void closed() {
    closed = true;
    calls.report(0);
    requests.report(0);
    buffers.report(0);
  }

  /** Closes the connection. May be called from any thread. */
  void cut(String reason) {
    if (cut.compareAndSet(false, true)) {
      LOG.atWarn()
          .addKeyValue("client", channel.remoteAddress())
          .addKeyValue("bytes", callBytes() + bufferedBytes())
          .addKeyValue("reason", reason)
          .log("cut the connection that holds the most memory: there is too little left");
      // Close the channel directly, because gRPC's handlers would wait for the calls to finish.
      channel.eventLoop().execute(() -> channel.unsafe().close(channel.unsafe().voidPromise()));
    }
  }
}
