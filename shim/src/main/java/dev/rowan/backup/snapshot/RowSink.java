package dev.rowan.backup.snapshot;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;

/** Takes rows in id order. */
public interface RowSink {
  void add(LogRow row) throws LogException;
}
