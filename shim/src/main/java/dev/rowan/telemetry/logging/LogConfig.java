package dev.rowan.telemetry.logging;

import java.util.List;

/**
 * Options of the log.
 *
 * @param level the lowest level that is logged
 * @param json whether lines are JSON objects instead of text
 * @param outputs {@code stderr}, {@code stdout} or file paths
 */
public record LogConfig(Level level, boolean json, List<String> outputs) {
  public LogConfig {
    outputs = List.copyOf(outputs);
  }

  /** etcd's levels. */
  public enum Level {
    DEBUG,
    INFO,
    WARN,
    ERROR,
    PANIC,
    FATAL
  }
}
