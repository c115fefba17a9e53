package dev.rowan.net.grpc;

import io.grpc.Status;

/**
 * The limits on client requests.
 *
 * @param txnOpsMax the maximum number of operations in a transaction
 * @param requestBytesMax the maximum size of a request
 * @param streamsMax the maximum number of concurrent calls on a connection
 */
public record Limits(int txnOpsMax, int requestBytesMax, int streamsMax) {
  /**
   * The number of bytes that framing and headers may add to a request. etcd uses the same value.
   */
  private static final int OVERHEAD_BYTES = 512 * 1024;

  /** Returns the maximum size of an incoming message. Larger messages never reach a service. */
  public int messageBytesMax() {
    return requestBytesMax + OVERHEAD_BYTES;
  }

  /**
   * Returns the status for an oversized message, with the same text as etcd's gRPC library (C-9).
   */
  public static Status tooLarge(long bytes, int bytesMax) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: received message larger than max (" + bytes + " vs. " + bytesMax + ")");
  }
}
