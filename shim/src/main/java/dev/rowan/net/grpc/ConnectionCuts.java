package dev.rowan.net.grpc;

import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.support.Memory;
import io.netty.channel.Channel;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;

/**
 * Closes the connections whose memory would otherwise never return to the pool: those of stalled
 * clients if they keep other responses waiting, and those with more calls than fit. A client that
 * reads its responses is never closed for their size. Thread-safe.
 */
final class ConnectionCuts {

  /**
   * The limit for all partly received requests. They fragment Netty's buffers, for which the small
   * profile has no room.
   */
  private static final long INCOMPLETE_BYTES_MAX =
      Memory.isSmallProfile() ? Memory.HEAP_BYTES / 12 : Long.MAX_VALUE;

  private final MemoryPool pool;
  private final AtomicLong incompleteBytes = new AtomicLong();
  private final Set<ConnectionMemory> open = ConcurrentHashMap.newKeySet();
  private final Set<ConnectionMemory> stalled = ConcurrentHashMap.newKeySet();

  ConnectionCuts(MemoryPool pool) {
    this.pool = pool;
  }

  /** Starts tracking a connection's memory until the connection is closed. */
  ConnectionMemory track(Channel channel) {
    var memory = new ConnectionMemory(pool, this, channel);
    open.add(memory);
    channel
        .closeFuture()
        .addListener(_ -> {
          open.remove(memory);
          stalled.remove(memory);
          memory.closed();
        });
    return memory;
  }

  void addIncomplete(long bytes) {
    if (bytes != 0) {
      incompleteBytes.addAndGet(bytes);
    }
  }

  /** One request may exceed the limit, provided that all others use at most a quarter of it. */
  boolean admitsIncomplete(long ownBytes) {
    long total = incompleteBytes.get();
    return total <= INCOMPLETE_BYTES_MAX || total - ownBytes <= INCOMPLETE_BYTES_MAX / 4;
  }

  void checkCalls() {
    if (pool.free(Account.CALLS) < 0) {
      cutLargest(open, ConnectionMemory::callBytes, pool.max(Account.CALLS), "too many open calls");
    }
  }

  void setStalled(ConnectionMemory connection, boolean isStalled) {
    if (!isStalled) {
      stalled.remove(connection);
      return;
    }
    stalled.add(connection);
    long bytesMax = pool.responses().unreadBytesMax();
    if (pool.used(Account.NETWORK) > bytesMax) {
      cutLargest(stalled, ConnectionMemory::bufferedBytes, bytesMax, "the client has stalled");
    }
  }

  /** Cuts the largest of these connections until the others use at most {@code bytesMax}. */
  private synchronized void cutLargest(
      Set<ConnectionMemory> among,
      ToLongFunction<ConnectionMemory> size,
      long bytesMax,
      String reason) {
    record Holder(ConnectionMemory connection, long bytes) {}
    long kept = 0;
    for (Holder holder :
        among.stream()
            .filter(each -> !each.isCut())
            .map(each -> new Holder(each, size.applyAsLong(each)))
            .sorted(Comparator.comparingLong(Holder::bytes))
            .toList()) {
      kept += holder.bytes;
      if (kept > bytesMax) {
        holder.connection.cut(reason);
      }
    }
  }
}
