package dev.rowan.features.history;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/**
 * The error for a rejected history request. Its message explains how to correct the request, and
 * gRPC passes its status to the client unchanged.
 */
public final class HistoryRejection extends StatusRuntimeException {
  private static final long serialVersionUID = 1;

  /** The prefix of error messages that are specific to Rowan. */
  public static final String MESSAGE_PREFIX = "rowan: ";

  private HistoryRejection(Status.Code code, String text) {
    super(code.toStatus().withDescription(MESSAGE_PREFIX + text));
  }

  /** Returns a rejection's message without the prefix, for display on the command line. */
  public static String messageOf(StatusRuntimeException rejection) {
    String text = String.valueOf(rejection.getStatus().getDescription());
    return text.startsWith(MESSAGE_PREFIX) ? text.substring(MESSAGE_PREFIX.length()) : text;
  }

  /** Returns an error for a request that the history doesn't cover. */
  public static HistoryRejection outOfRange(String text) {
    return new HistoryRejection(Status.Code.OUT_OF_RANGE, text);
  }

  /** Returns an error for an invalid request. */
  public static HistoryRejection invalid(String text) {
    return new HistoryRejection(Status.Code.INVALID_ARGUMENT, text);
  }

  /** Returns an error for a request whose response would be too large. */
  public static HistoryRejection tooLarge(String text) {
    return new HistoryRejection(Status.Code.RESOURCE_EXHAUSTED, text);
  }

  /** Omits the stack trace, as the exceptions for etcd errors do. */
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
