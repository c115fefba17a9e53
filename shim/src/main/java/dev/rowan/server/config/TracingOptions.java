package dev.rowan.server.config;

import dev.rowan.telemetry.tracing.TracingConfig;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the flags for distributed tracing. */
final class TracingOptions {
  private static final Pattern ADDRESS =
      Pattern.compile("(?:[A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+]):([0-9]{1,5})");

  private static final int PORT_MAX = 65_535;

  private TracingOptions() {}

  /**
   * Returns the tracing configuration, or null if tracing is off. As in etcd, the other tracing
   * flags are ignored in that case.
   */
  static @Nullable TracingConfig read(Flags flags) throws UsageException {
    if (!flags.get(Flag.ENABLE_DISTRIBUTED_TRACING).bool()) {
      return null;
    }
    FlagValue address = flags.get(Flag.DISTRIBUTED_TRACING_ADDRESS);
    Matcher parts = ADDRESS.matcher(address.text());
    if (!parts.matches() || !isPort(Integer.parseInt(parts.group(1)))) {
      throw address.malformed();
    }
    String instance = flags.get(Flag.DISTRIBUTED_TRACING_INSTANCE_ID).text();
    return new TracingConfig(
        address.text(),
        flags.get(Flag.DISTRIBUTED_TRACING_SERVICE_NAME).text(),
        instance.isEmpty() ? null : instance,
        flags.get(Flag.DISTRIBUTED_TRACING_SAMPLING_RATE).count());
  }

  private static boolean isPort(int number) {
    return number > 0 && number <= PORT_MAX;
  }
}
