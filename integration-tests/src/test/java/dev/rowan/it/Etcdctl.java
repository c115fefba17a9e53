package dev.rowan.it;

import java.util.Map;

/** Prepares commands that run etcdctl, directly or in a shell. */
public final class Etcdctl {
  private static final Map<String, String> TIMEOUTS =
      Map.of(
          "--command-timeout", "ETCDCTL_COMMAND_TIMEOUT", "--dial-timeout", "ETCDCTL_DIAL_TIMEOUT");

  private Etcdctl() {}

  /**
   * Adds etcdctl to the command's PATH, and raises its default timeouts of 2 and 5 seconds, which
   * are too short for a busy test machine. Explicit timeouts are left unchanged.
   */
  public static ProcessBuilder prepare(ProcessBuilder command) {
    Map<String, String> environment = command.environment();
    String programs = String.valueOf(GoBinaries.path(GoProgram.ETCDCTL).getParent());
    environment.merge("PATH", programs, (path, first) -> first + ":" + path);
    // Snapshot commands get a long timeout, because a snapshot may be large and etcdctl sets no
    // timeout for them by default.
    String timeout = command.command().contains("snapshot") ? "10m" : "30s";
    TIMEOUTS.forEach((flag, variable) -> {
      // etcdctl rejects a setting that is given both as a flag and as an environment variable.
      if (command.command().stream().noneMatch(word -> word.contains(flag))) {
        environment.put(variable, timeout);
      }
    });
    return command;
  }
}
