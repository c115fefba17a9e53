package dev.rowan.store.history;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/**
 * Refuses a request for the past, with a text that says what can be asked instead. gRPC sends its
 * status unchanged.
 */
public final class PastRefusal extends StatusRuntimeException {
  private static final long serialVersionUID = 1;

  /** Begins the texts of Rowan's own refusals. */
  public static final String OWN = "rowan: ";

  private PastRefusal(Status.Code code, String text) {
    super(code.toStatus().withDescription(OWN + text));
  }

  /** What a refusal of a request tells a user of the command line. */
  public static String textOf(StatusRuntimeException refusal) {
    String text = String.valueOf(refusal.getStatus().getDescription());
    return text.startsWith(OWN) ? text.substring(OWN.length()) : text;
  }

  /** The request asks for what isn't kept. */
  static PastRefusal outOfRange(String text) {
    return new PastRefusal(Status.Code.OUT_OF_RANGE, text);
  }

  /** The request makes no sense. */
  static PastRefusal invalid(String text) {
    return new PastRefusal(Status.Code.INVALID_ARGUMENT, text);
  }

  /** The answer would be too large. */
  static PastRefusal tooMuch(String text) {
    return new PastRefusal(Status.Code.RESOURCE_EXHAUSTED, text);
  }

  /** Skips the stack trace, as for etcd's errors. */
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
