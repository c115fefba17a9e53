package dev.rowan.features.backup.snapshot.bolt;

import java.io.IOException;

/**
 * Thrown if a file is damaged or has a different format. The message describes the problem and its
 * location.
 */
public final class DamagedException extends IOException {
  private static final long serialVersionUID = 1;

  public DamagedException(String message) {
    super(message);
  }
}
