package dev.rowan.cli;

import dev.rowan.features.history.inspect.KeyNames;
import dev.rowan.features.history.inspect.Undelete;
import dev.rowan.features.history.inspect.Undelete.Consent;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.UsageException;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/** Parses the command line of {@code rowan undelete}. */
final class UndeleteOptions {

  private static final Map<CommandFlag, Consent> CONSENTS =
      Map.of(
          CommandFlag.WRITE,
          Consent.WRITE,
          CommandFlag.OVERWRITE,
          Consent.OVERWRITE,
          CommandFlag.WITHOUT_LEASE,
          Consent.WITHOUT_LEASE);

  static final String HELP =
      """
      Usage: rowan undelete KEY [--at TIME] [--write] [flags]
      Restores keys with their original values. Without --write, it only shows what it would do. If
      KEY ends with a slash, it restores all keys with that prefix. It never deletes a key. For
      Kubernetes objects, prefer rowan deleted --output manifest, unless they are encrypted.

      Without --at, it restores the last value of each deleted key. With --namespace, it uses the state
      just before that namespace was deleted.
      """;

  private UndeleteOptions() {}

  static Invocation parse(Arguments given, Map<String, String> env) throws UsageException {
    InspectOptions.checkName(Subcommand.UNDELETE, given);
    KeyNames names = InspectOptions.names(given);
    if (names.text().isEmpty()) {
      throw new UsageException(
          "undelete needs a key or a prefix, such as /config/. For a Kubernetes "
              + "namespace, see rowan deleted --help");
    }
    if (CommandFlag.AT.isIn(given) && CommandFlag.SINCE.isIn(given)) {
      throw new UsageException("undelete accepts either --at or --since, not both");
    }
    Set<Consent> consents = EnumSet.noneOf(Consent.class);
    for (Map.Entry<CommandFlag, Consent> flag : CONSENTS.entrySet()) {
      if (flag.getKey().isOn(given)) {
        consents.add(flag.getValue());
      }
    }
    return new Invocation.UndeleteJob(
        new Undelete.Request(
            RemoteOptions.servers(given, env),
            names,
            CommandFlag.IS_PREFIX.isOn(given),
            CommandFlag.AT.moment(given),
            InspectOptions.moment(given, CommandFlag.SINCE),
            consents));
  }
}
