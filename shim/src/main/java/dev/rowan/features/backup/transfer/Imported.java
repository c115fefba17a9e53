package dev.rowan.features.backup.transfer;

import dev.rowan.features.backup.snapshot.RestoreReport;

/**
 * The result of an import from a running etcd cluster.
 *
 * @param note a sentence that describes what was compared, or what is missing
 */
public record Imported(RestoreReport report, String note) {
  /**
   * The text that {@code note} starts with if the hash of the imported keys matches the source's
   * hash.
   */
  static final String EQUAL_HASH = "HashKV at revision ";

  /** Returns whether the source has confirmed the hash of the imported keys. */
  public boolean isVerified() {
    return note.startsWith(EQUAL_HASH);
  }

  /** Formats the result as two lines. */
  public String text() {
    return report.text("imported") + note + "\n";
  }
}
