package dev.rowan.base.etcd;

import io.grpc.StatusRuntimeException;

/** Rejects a request with one of etcd's errors. gRPC sends its status unchanged. */
public final class EtcdException extends StatusRuntimeException {
  private static final long serialVersionUID = 1;

  private final EtcdError error;

  EtcdException(EtcdError error) {
    super(error.status());
    this.error = error;
  }

  public EtcdError error() {
    return error;
  }

  /** Skips the stack trace: a rejection is a normal answer, and there may be many a second. */
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
