package dev.rowan.base.kubernetes;

/**
 * A value exceeds a limit. The message completes a sentence after "because", and never quotes the
 * value.
 */
public final class LimitException extends RuntimeException {
  private static final long serialVersionUID = 1;

  LimitException(String reason) {
    super(reason, null, false, false);
  }
}
