package dev.rowan.server.config;

import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The names of kine's flags. {@code rowan kine} accepts them, while the server rejects them with a
 * hint to use that command.
 */
public final class KineFlags {
  /** kine's default database file. Existing deployments mount their volumes at this location. */
  public static final Path DEFAULT_FILE = Path.of("./db/state.db");

  public static final String CONNECTIONS = "datastore-max-open-connections";

  public static final Set<String> VALUED =
      Set.of(
          CONNECTIONS,
          "listen-address",
          "endpoint",
          "ca-file",
          "cert-file",
          "key-file",
          "log-format",
          "metrics-bind-address",
          "server-cert-file",
          "server-key-file",
          "trusted-ca-file",
          "watch-progress-notify-interval",
          "compact-interval",
          "compact-min-retain",
          "compact-batch-size");

  public static final String PROFILING = "metrics-enable-profiling";

  public static final Set<String> SWITCHES =
      Set.of("skip-verify", "metrics-ignore-tls-config", "debug", "help", "version", PROFILING);

  /** Flags that tune parts of kine that Rowan does not have. */
  public static final Set<String> IGNORED =
      Set.of(
          "datastore-max-idle-connections",
          "datastore-connection-max-lifetime",
          "datastore-connection-max-idle-time",
          "datastore-poll-interval",
          "slow-sql-threshold",
          "slow-sql-warning-threshold",
          "emulated-etcd-version",
          "compact-interval-jitter",
          "compact-timeout",
          "poll-batch-size");

  private KineFlags() {}

  /** Returns whether kine has a flag with the given name. */
  public static boolean isKnown(String name) {
    return Stream.of(VALUED, SWITCHES, IGNORED).anyMatch(flags -> flags.contains(name));
  }
}
