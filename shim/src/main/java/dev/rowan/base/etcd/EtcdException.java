package dev.rowan.base.etcd;

import io.grpc.StatusRuntimeException;

/** Rejects a request with one of etcd's errors. gRPC sends its status unchanged. */
public final class EtcdException extends StatusRuntimeException {
  private static final long serialVersionUID = 1;

  private final EtcdError error;
  private final String detail;
  private final boolean temporary;

  EtcdException(EtcdError error) {
    this(error, "", false);
  }

  private EtcdException(EtcdError error, String detail, boolean temporary) {
    super(
        detail.isEmpty()
            ? error.status()
            : error.status().withDescription(error.text() + ": " + detail));
    this.error = error;
    this.detail = detail;
    this.temporary = temporary;
  }

  /**
   * Returns the same error with an explanation appended to etcd's message. Clients that compare the
   * whole message won't recognise it.
   *
   * @param isTemporary whether the server retries the request before it responds with the error
   */
  public EtcdException with(String explanation, boolean isTemporary) {
    return new EtcdException(error, explanation, isTemporary);
  }

  /** Returns the appended explanation, or an empty string if the message is exactly etcd's. */
  public String detail() {
    return detail;
  }

  public boolean isTemporary() {
    return temporary;
  }

  public EtcdError error() {
    return error;
  }

  /**
   * Omits the stack trace, because a rejection is a normal response and there may be many per
   * second.
   */
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
