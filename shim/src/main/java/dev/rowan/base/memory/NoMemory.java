package dev.rowan.base.memory;

import dev.rowan.base.etcd.EtcdError;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/** Thrown if the pool has no room for a response or a deletion. */
public final class NoMemory extends StatusRuntimeException {
  private static final long serialVersionUID = 1;

  private final long bytes;
  private final boolean temporary;

  private NoMemory(Status status, long bytes, boolean temporary) {
    super(status);
    this.bytes = bytes;
    this.temporary = temporary;
  }

  /** Returns the error for a request that fits once others have finished. */
  public static NoMemory forNow(long bytes) {
    return new NoMemory(EtcdError.TOO_MANY_REQUESTS.status(), bytes, true);
  }

  /** Returns the error for a response that can never fit, in the words of etcd's gRPC library. */
  public static NoMemory forResponse(long bytes, long bytesMax) {
    String text =
        "grpc: trying to send message larger than max (" + bytes + " vs. " + bytesMax + ")";
    return new NoMemory(Status.RESOURCE_EXHAUSTED.withDescription(text), bytes, false);
  }

  /** Returns the error for a deletion that can never fit. */
  public static NoMemory forDeletion(long keys, long bytes, long bytesMax) {
    String text =
        "the heap has room to delete %s keys in one request, not %s. Delete them in parts"
            .formatted(keys * Math.max(0, bytesMax) / bytes, keys);
    return new NoMemory(EtcdError.REQUEST_TOO_LARGE.status().withDescription(text), bytes, false);
  }

  /** Returns the memory that the request needs. */
  public long bytes() {
    return bytes;
  }

  public boolean temporary() {
    return temporary;
  }
}
