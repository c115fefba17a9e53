package dev.rowan.backup.transfer;

import dev.rowan.backup.snapshot.RestoreReport;

/**
 * The result of an import from a running etcd.
 *
 * @param note a sentence on what was compared, or what is missing
 */
public record Imported(RestoreReport report, String note) {
  /** The note of an import whose hash equals the source's begins with this. */
  static final String EQUAL_HASH = "HashKV at revision ";

  /** Whether the source has confirmed the hash of the imported keys. */
  public boolean isVerified() {
    return note.startsWith(EQUAL_HASH);
  }

  /** Formats the result as two lines. */
  public String text() {
    return report.text("imported") + note + "\n";
  }
}
