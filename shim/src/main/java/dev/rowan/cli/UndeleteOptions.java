package dev.rowan.cli;

import dev.rowan.cli.inspect.KeyNames;
import dev.rowan.cli.inspect.Undelete;
import dev.rowan.cli.inspect.Undelete.Consent;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.UsageException;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The command line of {@code rowan undelete}. */
final class UndeleteOptions {
  private static final String AT = "at";
  private static final String SINCE = "since";
  private static final String PREFIX = "prefix";

  private static final Map<String, Consent> CONSENTS =
      Map.of(
          "write",
          Consent.WRITE,
          "overwrite",
          Consent.OVERWRITE,
          "without-lease",
          Consent.WITHOUT_LEASE);

  private static final String HELP =
      """
      Usage: rowan undelete KEY [--at TIME] [--write] [flags]
      Puts keys back with the bytes that they had. Without --write, it only shows what it would do. If
      KEY ends with a slash, it takes all keys with that prefix. It never deletes a key. For objects of
      Kubernetes, prefer rowan deleted --output manifest, unless they are encrypted.
        --write
            Write the keys.
        --at <time>
            Take the values of this moment. Default: the last value of each deleted key, or the moment
            before the deletion of --namespace.
        --since <time>
            Only keys that were deleted after this. Default: all that are known.
        --prefix
            KEY is a prefix, also without a slash at its end.
        --overwrite
            Also replace keys that have another value now.
        --without-lease
            Also put back keys whose lease has ended. They then never expire.
      """
          + InspectOptions.NAMES_HELP
          + RemoteOptions.HELP;

  private UndeleteOptions() {}

  static Invocation parse(List<String> args, Map<String, String> env) throws UsageException {
    Set<String> switches = new HashSet<>(CONSENTS.keySet());
    switches.add(PREFIX);
    Arguments given =
        InspectOptions.read(
            new CommandFlags("undelete", Set.of(), Set.of(AT, SINCE), switches), args);
    if (given.isOn(CommandFlags.HELP)) {
      return new Invocation.Print(HELP);
    }
    KeyNames names = InspectOptions.names(given);
    if (names.text().isEmpty()) {
      throw new UsageException(
          "undelete needs a key or a prefix, such as /config/. For a namespace of Kubernetes, see rowan deleted --help");
    }
    boolean atMoment = given.flags().containsKey(AT);
    if (atMoment && given.flags().containsKey(SINCE)) {
      throw new UsageException("undelete takes either --at or --since");
    }
    Set<Consent> consents = EnumSet.noneOf(Consent.class);
    for (Map.Entry<String, Consent> flag : CONSENTS.entrySet()) {
      if (given.isOn(flag.getKey())) {
        consents.add(flag.getValue());
      }
    }
    return new Invocation.PutBack(
        new Undelete.Request(
            RemoteOptions.servers(given, env),
            names,
            given.isOn(PREFIX),
            atMoment ? InspectOptions.moment(given, AT) : null,
            InspectOptions.moment(given, SINCE),
            consents));
  }
}
