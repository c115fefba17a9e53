package dev.rowan.mirror;

import dev.rowan.store.host.ResponseMemory;
import io.grpc.Status;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reserves memory for the response to one read that is relayed to the source. Thread-safe.
 *
 * <p>The size of a response is unknown until it arrives, and large ones that arrive together would
 * exhaust the memory and break the connection to the source. The first attempt therefore accepts
 * only a small response. gRPC rejects a larger one by its header and reports its size, and the read
 * is repeated once that much memory has been reserved.
 */
final class RelayedRead {
  private static final Pattern TOO_LARGE =
      Pattern.compile("gRPC message exceeds maximum size \\d+: (\\d+)");

  /** A response is in memory twice, as received and as parsed. */
  private static final int COPIES = 2;

  /** A repeated read accepts a response that has grown by this fraction. */
  private static final int GROWTH_DIVISOR = 8;

  private final ResponseMemory memory;
  private long rejectedBytes;
  private long reservedBytes;

  RelayedRead(ResponseMemory memory) {
    this.memory = memory;
  }

  /** Returns the size of the largest response that the next attempt accepts. */
  synchronized long responseBytesMax() {
    long bytesMax = memory.bytesMax();
    return Math.clamp(
        rejectedBytes + rejectedBytes / GROWTH_DIVISOR,
        ResponseMemory.smallBytesMax(bytesMax),
        bytesMax);
  }

  /** Reserves memory for the next attempt. Returns false if other responses are using it. */
  synchronized boolean tryReserve() {
    if (rejectedBytes == 0) {
      return true;
    }
    long bytes = Math.min(COPIES * responseBytesMax(), memory.bytesMax());
    reservedBytes = memory.tryAdd(bytes) ? bytes : 0;
    return reservedBytes > 0;
  }

  /** Ends an attempt, and returns whether it had reserved any memory. */
  synchronized boolean release() {
    long bytes = reservedBytes;
    reservedBytes = 0;
    var _ = memory.add(-bytes);
    return bytes > 0;
  }

  /** Returns whether an attempt failed because of its response's size, and records that size. */
  synchronized boolean recordSize(Throwable failure) {
    Matcher size =
        TOO_LARGE.matcher(String.valueOf(Status.fromThrowable(failure).getDescription()));
    if (!size.matches()) {
      return false;
    }
    rejectedBytes = Long.parseLong(size.group(1));
    return true;
  }

  /** Returns the client's error if the response can never fit, and otherwise {@link Status#OK}. */
  synchronized Status checkSize() {
    long bytesMax = memory.bytesMax();
    return rejectedBytes > bytesMax ? ResponseMemory.tooLarge(rejectedBytes, bytesMax) : Status.OK;
  }
}
