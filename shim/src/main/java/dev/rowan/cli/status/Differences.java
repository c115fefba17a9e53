package dev.rowan.cli.status;

import static java.util.stream.Collectors.joining;

import dev.rowan.proto.rowanpb.Problem;
import dev.rowan.proto.rowanpb.ServerStatus;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/** Finds the problems that only a comparison of several servers reveals. Stateless. */
final class Differences {
  /** A flag that must have the same value on all servers of a store. */
  private record Setting(String flag, Function<ServerStatus, String> value) {}

  private static final List<Setting> SETTINGS =
      List.of(
          new Setting(
              "--quota-backend-bytes",
              server -> server.getQuotaBytes() == 0 ? "no limit" : "" + server.getQuotaBytes()),
          new Setting("--quota-policy", server -> server.getQuota().getFair() ? "fair" : "alarm"),
          new Setting("--history-retention", Differences::retention));

  private Differences() {}

  static List<Problem> of(List<ServerStatus> servers) {
    if (differ(servers, ServerStatus::getClusterId)) {
      return List.of(
          Problem.newBuilder()
              .setSummary("These servers serve different stores.")
              .setNextStep(
                  "Check --endpoints. If clients use all of them, stop those with the wrong data.")
              .build());
    }
    return SETTINGS.stream()
        .filter(setting -> differ(servers, setting.value))
        .map(setting -> problem(setting, servers))
        .toList();
  }

  private static String retention(ServerStatus server) {
    Duration time = Duration.ofMillis(server.getHistoryRetentionMs());
    return time.isZero() ? "none" : time.toString().replace("PT", "").toLowerCase(Locale.ROOT);
  }

  private static boolean differ(List<ServerStatus> servers, Function<ServerStatus, String> value) {
    return servers.stream().map(value).distinct().count() > 1;
  }

  private static Problem problem(Setting setting, List<ServerStatus> servers) {
    String values =
        servers.stream()
            .map(server -> setting.value.apply(server) + " on " + server.getName())
            .collect(joining(", "));
    return Problem.newBuilder()
        .setSummary("The servers differ in " + setting.flag + ": " + values + ".")
        .setNextStep("Unless a rolling restart is in progress, set the same value on all of them.")
        .build();
  }
}
