package dev.rowan.backup.transfer;

import dev.rowan.backup.snapshot.RestoreReport;

/**
 * The result of an import from a running etcd.
 *
 * @param note a sentence on what was compared, or what is missing
 */
public record Imported(RestoreReport report, String note) {
  /** Formats the result as two lines. */
  public String text() {
    return report.text("imported") + note + "\n";
  }
}
