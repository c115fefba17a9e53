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
   * The same error with an explanation after etcd's text. Clients that compare the whole text don't
   * recognise it.
   *
   * @param isTemporary whether the server tries the request again before it answers with the error
   */
  public EtcdException with(String explanation, boolean isTemporary) {
    return new EtcdException(error, explanation, isTemporary);
  }

  /** Empty if the text is etcd's. */
  public String detail() {
    return detail;
  }

  public boolean isTemporary() {
    return temporary;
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
