package dev.rowan.backup.archive;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The archive is damaged, or can't be used for this store. Trying again doesn't help. */
public final class ArchiveException extends IOException {
  private static final long serialVersionUID = 1;

  public ArchiveException(String message) {
    this(message, null);
  }

  public ArchiveException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
