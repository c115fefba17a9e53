package dev.rowan.base.kubernetes;

/**
 * Thrown when a value exceeds a limit. The message is a clause that can follow the word "because",
 * and it never quotes the value.
 */
public final class LimitException extends RuntimeException {
  private static final long serialVersionUID = 1;

  LimitException(String reason) {
    super(reason, null, false, false);
  }
}
