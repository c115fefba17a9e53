package dev.rowan.base.kubernetes;

/** A value is beyond a limit. The message completes "because", and has no text of the value. */
public final class LimitException extends RuntimeException {
  private static final long serialVersionUID = 1;

  LimitException(String reason) {
    super(reason, null, false, false);
  }
}
