package dev.rowan.base.etcd;

/** The server cannot start. The message tells the user why, in one line. */
public final class StartException extends Exception {
  public StartException(String message) {
    super(message);
  }

  public StartException(String message, Throwable cause) {
    super(message, cause);
  }
}
