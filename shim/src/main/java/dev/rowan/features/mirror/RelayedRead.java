package dev.rowan.features.mirror;

import dev.rowan.base.memory.NoMemory;
import dev.rowan.base.memory.Reservation;
import dev.rowan.base.memory.ResponseQueue;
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

  /** The first attempt accepts this fraction of the largest response. */
  private static final int FIRST_DIVISOR = 64;

  private final ResponseQueue memory;
  private final Reservation reserved;
  private long rejectedBytes;

  RelayedRead(ResponseQueue memory) {
    this.reserved = memory.reservation();
    this.memory = memory;
  }

  /** Returns the size of the largest response that the next attempt accepts. */
  synchronized long responseBytesMax() {
    long bytesMax = memory.bytesMax();
    return Math.clamp(
        rejectedBytes + rejectedBytes / GROWTH_DIVISOR, bytesMax / FIRST_DIVISOR, bytesMax);
  }

  /** Reserves memory for the next attempt. Returns false if other responses are using it. */
  synchronized boolean tryReserve() {
    if (rejectedBytes == 0) {
      return true;
    }
    long bytes = Math.min(COPIES * responseBytesMax(), memory.bytesMax());
    return memory.tryReserve(reserved, bytes);
  }

  /** Ends an attempt, and returns whether it had reserved any memory. */
  synchronized boolean release() {
    long bytes = reserved.bytes();
    reserved.close();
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
    return rejectedBytes > bytesMax
        ? NoMemory.forResponse(rejectedBytes, bytesMax).getStatus()
        : Status.OK;
  }
}
