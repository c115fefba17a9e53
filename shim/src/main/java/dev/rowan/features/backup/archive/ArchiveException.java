package dev.rowan.features.backup.archive;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown if the archive is damaged or can't be used for this store. Retrying doesn't help. */
public final class ArchiveException extends IOException {
  private static final long serialVersionUID = 1;

  public ArchiveException(String message) {
    this(message, null);
  }

  public ArchiveException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
