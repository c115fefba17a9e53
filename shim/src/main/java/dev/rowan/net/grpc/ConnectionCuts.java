package dev.rowan.net.grpc;

import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import io.netty.channel.Channel;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;

/**
 * Closes the connections whose memory would otherwise never return to the pool: those of stalled
 * clients if they keep other requests or responses waiting, and those with more calls than fit. A
 * client that reads its responses is never closed for their size. Thread-safe.
 */
final class ConnectionCuts {

  private static final String STALLED = "the client has stalled";

  private final MemoryPool pool;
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

  /** Returns how much the other requests may use while one request overdraws their account. */
  long otherRequestBytesMax() {
    return pool.max(Account.REQUESTS) / 4;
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
    if (pool.used(Account.NETWORK) + pool.used(Account.REQUESTS) > bytesMax) {
      cutLargest(stalled, ConnectionMemory::bufferedBytes, bytesMax, STALLED);
    }
    if (pool.used(Account.REQUESTS) > otherRequestBytesMax()) {
      cutLargest(stalled, ConnectionMemory::requestBytes, otherRequestBytesMax(), STALLED);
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
