package dev.rowan.server.config;

import dev.rowan.telemetry.logging.LogConfig;
import java.util.List;
import java.util.Locale;

/** Flags about the log. */
final class LogOptions {
  private LogOptions() {}

  /**
   * Reads level, format and outputs.
   *
   * @param terminal whether standard error is a terminal, which sets the default format
   */
  static LogConfig log(Flags flags, boolean terminal) throws UsageException {
    FlagValue level = flags.get(Flag.LOG_LEVEL);
    LogConfig.Level least;
    try {
      least = LogConfig.Level.valueOf(level.text().toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw level.malformed();
    }
    List<String> outputs = outputs(flags);
    FlagValue format = flags.given(Flag.LOG_FORMAT);
    boolean json =
        format == null
            ? !terminal || !outputs.equals(List.of("stderr"))
            : format.word().equals("json");
    return new LogConfig(least, json, outputs);
  }

  private static List<String> outputs(Flags flags) throws UsageException {
    FlagValue value = flags.get(Flag.LOG_OUTPUTS);
    List<String> outputs = value.list();
    if (outputs.isEmpty() || outputs.contains("")) {
      throw value.malformed();
    }
    if (outputs.contains("systemd/journal")) {
      throw value.error(": systemd/journal is not supported; use stderr, systemd collects it");
    }
    return outputs.stream()
        .map(output -> output.equals("default") ? "stderr" : output)
        .distinct()
        .toList();
  }
}
