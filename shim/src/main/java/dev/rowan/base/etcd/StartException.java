package dev.rowan.base.etcd;

/** Thrown when the server cannot start. The message explains the reason to the user in one line. */
public final class StartException extends Exception {
  public StartException(String message) {
    super(message);
  }

  public StartException(String message, Throwable cause) {
    super(message, cause);
  }
}
