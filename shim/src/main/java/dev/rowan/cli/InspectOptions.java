package dev.rowan.cli;

import dev.rowan.features.history.inspect.Inspection;
import dev.rowan.features.history.inspect.Inspection.Output;
import dev.rowan.features.history.inspect.Inspection.Query;
import dev.rowan.features.history.inspect.Inspection.Store;
import dev.rowan.features.history.inspect.KeyNames;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.Options;
import dev.rowan.server.config.UsageException;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Parses the command lines of {@code rowan history}, {@code rowan show} and {@code rowan deleted}.
 */
final class InspectOptions {

  /**
   * The server flags that locate a database, for reading it directly instead of through a server.
   */
  private static final Set<Flag> DATABASE = Set.of(Flag.ENDPOINT, Flag.DATA_DIR);

  static final String HISTORY_HELP =
      """
      Usage: rowan history KEY [flags]

      Prints the changes of a key, newest first: their times, revisions, and what changed. KEY
      may name an object as in kubectl, such as deploy/web -n shop. If it ends with a slash, Rowan
      shows all keys with that prefix.

      Formats: text (the default), yaml with complete values, and json with one line per change.
      """;

  static final String SHOW_HELP =
      """
      Usage: rowan show KEY --at TIME [flags]

      Prints a key as it was at a point in time. KEY may name an object as in kubectl, such as
      deploy/web -n shop. If it ends with a slash, Rowan shows all keys with that prefix. Without a
      KEY, it shows all Kubernetes objects.

      Formats: yaml (the default; other values stay as they are), json, and manifest for kubectl apply.
      Without --at, it shows the current state.
      """;

  static final String DELETED_HELP =
      """
      Usage: rowan deleted [PREFIX] --since TIME [flags]

      Lists the keys that were deleted, newest first. PREFIX may be a Kubernetes path, such as
      deployments/default/. Without a PREFIX, Rowan lists all deleted Kubernetes objects. To restore a
      deleted namespace:

        rowan deleted --namespace shop --since 2h --output manifest --show-secrets > shop.yaml
        kubectl apply --server-side -f shop.yaml

      The file contains the objects that existed when the deletion started. Read the summary before
      you apply the file: it lists the objects that were left out, and the commands to run next.

      Formats: text (the default), yaml, json, manifest and ownership. manifest prints the objects that
      have not been recreated. ownership prints the recreated ones, with their former owners and field
      managers.
      """;

  private InspectOptions() {}

  static Invocation history(Arguments given, Map<String, String> env) throws UsageException {
    checkName(Subcommand.HISTORY, given);
    if (given.others().isEmpty()) {
      throw new UsageException("history needs a key, such as deployments/default/web");
    }
    Query question =
        new Query.History(moment(given, CommandFlag.SINCE), moment(given, CommandFlag.UNTIL));
    Output output = output(given, Output.TEXT, Set.of(Output.TEXT, Output.YAML, Output.JSON));
    return inspection(Subcommand.HISTORY, given, env, question, output);
  }

  static Invocation show(Arguments given, Map<String, String> env) throws UsageException {
    checkName(Subcommand.SHOW, given);
    if (given.others().isEmpty() && !CommandFlag.NAMESPACE.isIn(given)) {
      throw new UsageException("show needs a key, such as deployments/default/web, or --namespace");
    }
    Output output = output(given, Output.YAML, Set.of(Output.YAML, Output.JSON, Output.MANIFEST));
    return inspection(
        Subcommand.SHOW, given, env, new Query.State(moment(given, CommandFlag.AT)), output);
  }

  static Invocation deleted(Arguments given, Map<String, String> env) throws UsageException {
    checkName(Subcommand.DELETED, given);
    Query question =
        new Query.Deleted(moment(given, CommandFlag.SINCE), moment(given, CommandFlag.UNTIL));
    return inspection(
        Subcommand.DELETED,
        given,
        env,
        question,
        output(given, Output.TEXT, Set.of(Output.values())));
  }

  /** Rejects any arguments that follow the key. */
  static void checkName(Subcommand command, Arguments given) throws UsageException {

    // As in kubectl, the resource and the name may be separated by a space.
    boolean two =
        given.others().size() > 1
            && given.others().stream().limit(2).noneMatch(word -> word.contains("/"));
    command.rejectExtraArguments(given, two ? 2 : 1);
  }

  static KeyNames names(Arguments given) {
    FlagValue namespace = CommandFlag.NAMESPACE.value(given);
    FlagValue prefix = CommandFlag.ETCD_PREFIX.value(given);
    return new KeyNames(
        String.join("/", given.others()),
        namespace == null ? "" : namespace.text(),
        prefix == null ? KeyNames.REGISTRY : prefix.text());
  }

  private static Invocation inspection(
      Subcommand command, Arguments given, Map<String, String> env, Query question, Output output)
      throws UsageException {
    return new Invocation.Inspect(
        new Inspection(
            store(command, given, env),
            question,
            names(given),
            output,
            CommandFlag.SHOW_SECRETS.isOn(given)));
  }

  private static Store store(Subcommand command, Arguments given, Map<String, String> env)
      throws UsageException {
    boolean database = DATABASE.stream().anyMatch(flag -> given.flags().containsKey(flag.key()));
    if (!database) {
      return new Store.Served(RemoteOptions.servers(given, env), RemoteOptions.flags(given));
    }
    for (CommandFlag flag : RemoteOptions.FLAGS) {
      if (flag.isIn(given)) {
        throw new UsageException(
            command + ": " + flag + " is for a running server, not for a database");
      }
    }
    FlagValue endpoint = given.flags().get(Flag.ENDPOINT.key());
    if (endpoint != null && endpoint.text().matches("https?://.*")) {
      throw new UsageException(
          command + ": --endpoint specifies a database. For a running server, use --endpoints");
    }
    return new Store.InDatabase(Options.endpoint(Flags.readSubset(DATABASE, given, env)));
  }

  private static Output output(Arguments given, Output fallback, Set<Output> allowed)
      throws UsageException {
    FlagValue value = CommandFlag.OUTPUT.value(given);
    if (value == null) {
      return fallback;
    }
    for (Output output : allowed) {
      if (output.name().toLowerCase(Locale.ROOT).equals(value.text())) {
        return output;
      }
    }
    String names =
        String.join(
            ", ", allowed.stream().sorted().map(o -> o.name().toLowerCase(Locale.ROOT)).toList());
    throw new UsageException("--output: \"" + value.text() + "\" is not one of " + names);
  }

  static Moment moment(Arguments given, CommandFlag flag) throws UsageException {
    return Objects.requireNonNullElse(flag.moment(given), Moment.getDefaultInstance());
  }
}
