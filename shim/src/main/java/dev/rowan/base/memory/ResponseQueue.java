package dev.rowan.base.memory;

import static dev.rowan.base.memory.Account.NETWORK;
import static dev.rowan.base.memory.Account.RESPONSES;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits responses to the pool in the order in which they ask. A response is built on the heap and
 * then copied to its connection, so it needs room in both places before it starts. Thread-safe.
 *
 * <p>Large responses leave a quarter of the network's memory to requests and small responses, which
 * don't queue behind them.
 */
public final class ResponseQueue {

  private static final Logger log = LoggerFactory.getLogger(ResponseQueue.class);

  /** The size up to which a response is small. */
  private static final long SMALL_BYTES = 64 << 10;

  private final MemoryPool pool;
  private final Queue<Waiter> waiting = new ConcurrentLinkedQueue<>();

  /** The calls of {@link #admit} that the one thread that admits has yet to serve. */
  private final AtomicInteger admissions = new AtomicInteger();

  private record Waiter(long bytes, Consumer<Reservation> start) {}

  ResponseQueue(MemoryPool pool) {
    this.pool = pool;
  }

  /** Returns the size of the largest response. It can be admitted while others are being sent. */
  public long bytesMax() {
    return Math.min(Integer.MAX_VALUE, Math.min(pool.max(RESPONSES), pool.max(NETWORK) * 5 / 8));
  }

  /** Returns an empty reservation for one response. */
  public Reservation reservation() {
    return pool.reservation(RESPONSES);
  }

  /** Returns whether a response that is already on the heap may be sent now. */
  public boolean maySend(long bytes) {
    return bytes <= SMALL_BYTES
        ? pool.free(NETWORK) > 0
        : waiting.isEmpty() && bytes <= networkRoom();
  }

  private long networkRoom() {
    return pool.free(NETWORK) - spareBytes() - pool.used(RESPONSES);
  }

  /** Returns what large responses leave to requests and small responses. */
  private long spareBytes() {
    return pool.max(NETWORK) / 4;
  }

  /** Grows a reservation to at least this size, unless the response must wait for that. */
  public boolean tryReserve(Reservation response, long bytes) {
    if (bytes <= response.bytes()) {
      return true;
    }
    if (bytes <= SMALL_BYTES) {
      boolean fits = maySend(bytes);
      response.resize(fits ? bytes : response.bytes());
      return fits;
    }
    boolean hasTurn = response.bytes() > SMALL_BYTES || waiting.isEmpty();
    return hasTurn && tryGrow(response, bytes);
  }

  private synchronized boolean tryGrow(Reservation response, long bytes) {
    return bytes - response.bytes() <= networkRoom() && response.tryResize(bytes);
  }

  /**
   * Queues a response until it has its memory.
   *
   * @param start receives the reservation on any thread, and must not block. The reservation is
   *     smaller than requested if {@link #bytesMax} has fallen
   */
  public void await(long bytes, Consumer<Reservation> start) {
    waiting.add(new Waiter(bytes, start));
    admit();
  }

  /** Returns how much clients may leave unread without blocking other responses. */
  public long unreadBytesMax() {
    return pool.max(NETWORK) - spareBytes() - bytesOf(waiting.peek());
  }

  private long bytesOf(@Nullable Waiter waiter) {
    return waiter == null ? 0 : Math.min(waiter.bytes, bytesMax());
  }

  /** A failure must reach neither the thread that has returned memory, nor the other responses. */
  private static void start(Waiter waiter, Reservation memory) {
    try {
      waiter.start.accept(memory);
    } catch (RuntimeException e) {
      memory.close();
      log.atError().setCause(e).log("a read failed");
    }
  }

  /** Starts the waiting responses that fit. */
  void admit() {
    if (waiting.isEmpty() || admissions.getAndIncrement() > 0) {
      return;
    }
    for (int calls = 1; calls > 0; calls = admissions.addAndGet(-calls)) {
      Reservation next = reservation();
      while (!waiting.isEmpty() && tryGrow(next, bytesOf(waiting.peek()))) {
        start(waiting.remove(), next);
        next = reservation();
      }
    }
  }
}
