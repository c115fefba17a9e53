package dev.rowan.store.history;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/**
 * Rejects a request for the past, with a text that says what can be asked instead. gRPC sends its
 * status unchanged.
 */
public final class HistoryRejection extends StatusRuntimeException {
  private static final long serialVersionUID = 1;

  /** Begins the texts of Rowan's own rejections. */
  public static final String OWN = "rowan: ";

  private HistoryRejection(Status.Code code, String text) {
    super(code.toStatus().withDescription(OWN + text));
  }

  /** What a rejection of a request tells a user of the command line. */
  public static String textOf(StatusRuntimeException rejection) {
    String text = String.valueOf(rejection.getStatus().getDescription());
    return text.startsWith(OWN) ? text.substring(OWN.length()) : text;
  }

  /** The request asks for what isn't kept. */
  static HistoryRejection outOfRange(String text) {
    return new HistoryRejection(Status.Code.OUT_OF_RANGE, text);
  }

  /** The request makes no sense. */
  static HistoryRejection invalid(String text) {
    return new HistoryRejection(Status.Code.INVALID_ARGUMENT, text);
  }

  /** The answer would be too large. */
  static HistoryRejection tooMuch(String text) {
    return new HistoryRejection(Status.Code.RESOURCE_EXHAUSTED, text);
  }

  /** Skips the stack trace, as for etcd's errors. */
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
