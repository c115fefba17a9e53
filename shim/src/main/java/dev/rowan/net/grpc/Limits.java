package dev.rowan.net.grpc;

import io.grpc.Status;

/**
 * Limits for clients.
 *
 * @param txnOpsMax operations in one transaction
 * @param requestBytesMax size of one request
 * @param streamsMax concurrent calls on one connection
 */
public record Limits(int txnOpsMax, int requestBytesMax, int streamsMax) {
  /** Bytes that framing and headers may add to a request. etcd's value. */
  private static final int OVERHEAD_BYTES = 512 * 1024;

  /** Size of the largest message that is read. Larger ones never reach a service. */
  public int messageBytesMax() {
    return requestBytesMax + OVERHEAD_BYTES;
  }

  /** Rejects a message that is too large, in the words of etcd's gRPC library (C-9). */
  public static Status tooLarge(long bytes, int bytesMax) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: received message larger than max (" + bytes + " vs. " + bytesMax + ")");
  }
}
