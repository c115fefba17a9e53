package dev.rowan.features.backup.snapshot;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;

/** Receives rows in ID order. */
public interface RowSink {
  void add(LogRow row) throws LogException;
}
