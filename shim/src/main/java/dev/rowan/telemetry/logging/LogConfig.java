package dev.rowan.telemetry.logging;

import java.util.List;

/**
 * The logging options.
 *
 * @param level the lowest level that is logged
 * @param json whether lines are JSON objects instead of text
 * @param outputs {@code stderr}, {@code stdout} or file paths
 */
public record LogConfig(Level level, boolean json, List<String> outputs) {
  public LogConfig {
    outputs = List.copyOf(outputs);
  }

  /** The log levels that etcd defines. */
  public enum Level {
    DEBUG,
    INFO,
    WARN,
    ERROR,
    PANIC,
    FATAL
  }
}
