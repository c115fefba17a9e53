package dev.rowan.store.model;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/**
 * Rejects a request to the history. The text says how to correct the request. gRPC sends the status
 * unchanged.
 */
public final class HistoryRejection extends StatusRuntimeException {
  private static final long serialVersionUID = 1;

  /** Begins the texts of Rowan's own rejections. */
  public static final String OWN = "rowan: ";

  private HistoryRejection(Status.Code code, String text) {
    super(code.toStatus().withDescription(OWN + text));
  }

  /** The text of a rejection for the command line, without the prefix. */
  public static String textOf(StatusRuntimeException rejection) {
    String text = String.valueOf(rejection.getStatus().getDescription());
    return text.startsWith(OWN) ? text.substring(OWN.length()) : text;
  }

  /** The history doesn't cover the request. */
  public static HistoryRejection outOfRange(String text) {
    return new HistoryRejection(Status.Code.OUT_OF_RANGE, text);
  }

  /** The request is invalid. */
  public static HistoryRejection invalid(String text) {
    return new HistoryRejection(Status.Code.INVALID_ARGUMENT, text);
  }

  /** The response would be too large. */
  public static HistoryRejection tooMuch(String text) {
    return new HistoryRejection(Status.Code.RESOURCE_EXHAUSTED, text);
  }

  /** Skips the stack trace, as for etcd's errors. */
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
