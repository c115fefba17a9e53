package dev.rowan.cli;

import dev.rowan.features.mirror.takeover.TakeoverService;
import dev.rowan.proto.rowanpb.SwitchRequest;
import dev.rowan.proto.rowanpb.SwitchRequest.Action;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.MirrorOptions;
import dev.rowan.server.config.UsageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Parses the command line of {@code rowan switch}. */
final class SwitchOptions {
  static final String HELP =
      """
      Usage: rowan switch [--status | --check | --force | --freeze | --follow URLS] [flags]
      Makes a mirror (a server that runs with --follow) the owner of the store. It compares the mirror
      with the source, and refuses while any client writes to the source directly. Then it fences the
      source, and copies its last writes and leases. Writes pause briefly, and watches continue.
      """;

  /**
   * How long a switch watches the source by default, to detect clients that bypass the mirror. This
   * covers three lease renewals, because kube-apiserver renews its lease every ten seconds.
   */
  private static final Duration OBSERVE = Duration.ofSeconds(30);

  private static final Map<CommandFlag, Action> SWITCHES =
      Map.of(
          CommandFlag.STATUS,
          Action.STATUS,
          CommandFlag.CHECK,
          Action.CHECK,
          CommandFlag.FORCE,
          Action.FORCE,
          CommandFlag.FREEZE,
          Action.FREEZE);

  private SwitchOptions() {}

  static Invocation parse(Arguments given, Map<String, String> env) throws UsageException {
    Subcommand.SWITCH.rejectExtraArguments(given, 0);
    SwitchRequest.Builder request = SwitchRequest.newBuilder();
    List<Action> actions = new ArrayList<>();
    for (Map.Entry<CommandFlag, Action> flag : SWITCHES.entrySet()) {
      if (flag.getKey().isOn(given)) {
        actions.add(flag.getValue());
      }
    }
    FlagValue follow = CommandFlag.FOLLOW.value(given);
    if (follow != null) {
      actions.add(Action.FOLLOW);
      MirrorOptions.urls(follow).forEach(url -> request.addUrls(url.toString()));
    }
    if (actions.size() > 1) {
      throw new UsageException(
          "switch accepts only one of --status, --check, --force, --freeze and --follow");
    }
    request.setAction(actions.isEmpty() ? Action.SWITCH : actions.getFirst());
    request.setObserveMs(observe(given, request.getAction()).toMillis());
    request.setAssumeStopped(isOnWithForce(CommandFlag.ASSUME_STOPPED, given, request));
    request.setAcceptIncomplete(isOnWithForce(CommandFlag.ACCEPT_INCOMPLETE, given, request));
    return new Invocation.Switch(RemoteOptions.servers(given, env), request.build());
  }

  private static boolean isOnWithForce(
      CommandFlag flag, Arguments given, SwitchRequest.Builder request) throws UsageException {
    if (flag.isOn(given) && request.getAction() != Action.FORCE) {
      throw new UsageException("--assume-stopped and --accept-incomplete are only for --force");
    }
    return flag.isOn(given);
  }

  private static Duration observe(Arguments given, Action action) throws UsageException {
    CommandFlag flag = CommandFlag.OBSERVE;
    if (flag.isIn(given) && action != Action.SWITCH && action != Action.CHECK) {
      throw new UsageException(flag + " applies only to the switch itself and to --check");
    }
    Duration time = flag.duration(given, OBSERVE);
    if (time.compareTo(TakeoverService.OBSERVE_MAX) > 0) {
      throw new UsageException(flag + " must be at most 10m");
    }
    return time;
  }
}
