package dev.rowan.backup.snapshot.bolt;

import java.io.IOException;

/** A file is damaged, or has another format. The message says what is wrong, and where. */
public final class DamagedException extends IOException {
  private static final long serialVersionUID = 1;

  public DamagedException(String message) {
    super(message);
  }
}
