package dev.rowan.cli;

import dev.rowan.cli.inspect.Inspection;
import dev.rowan.cli.inspect.Inspection.Output;
import dev.rowan.cli.inspect.Inspection.Question;
import dev.rowan.cli.inspect.Inspection.Store;
import dev.rowan.cli.inspect.KeyNames;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.Options;
import dev.rowan.server.config.UsageException;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The command lines of {@code rowan history}, {@code rowan show} and {@code rowan deleted}. */
final class InspectOptions {
  private static final String HISTORY = "history";
  private static final String SHOW = "show";
  private static final String DELETED = "deleted";

  /** The server's flags that locate a store which no server uses. */
  private static final Set<Flag> DATABASE = Set.of(Flag.ENDPOINT, Flag.DATA_DIR);

  private static final String SHOW_SECRETS = "show-secrets";
  private static final String NAMESPACE = "namespace";
  private static final String OUTPUT = "output";
  private static final String ETCD_PREFIX = "etcd-prefix";

  static final String NAMES_HELP =
      """
        --namespace <text>, -n
            Only objects of this Kubernetes namespace, and the namespace itself.
        --etcd-prefix <text>
            The flag of that name of kube-apiserver. Default: /registry.
      Times are like "2026-12-18 03:10" in the local zone, 2026-12-18T03:10:00Z, yesterday, "2h ago",
      or a revision.
      """;

  private static final String SOURCE_HELP =
      """
        --show-secrets
            Show the values of Secrets. The server logs who asked for them.
      """
          + NAMES_HELP
          + RemoteOptions.HELP
          + """
          Rowan can also read a database without a server:
            --endpoint <URL>, --data-dir <path>
                The database, as the server's flags name it. Stop a server that uses a SQLite file.
          """;

  private static final String HISTORY_HELP =
      """
      Usage: rowan history KEY [flags]

      Prints the changes of a key, newest first: their times, revisions, and what was different. KEY
      may name an object as for kubectl, such as deploy/web -n shop. If it ends with a slash, Rowan
      shows all keys with that prefix.

        --since <time>, --until <time>
            Only changes after the one and up to the other.
        --output <text|yaml|json>, -o
            yaml prints whole values, json a line for each change. Default: text.
      """
          + SOURCE_HELP;

  private static final String SHOW_HELP =
      """
      Usage: rowan show KEY --at TIME [flags]

      Prints a key as it was. KEY may name an object as for kubectl, such as deploy/web -n shop. If
      it ends with a slash, Rowan shows all keys with that prefix. Without a KEY, it shows all objects
      of Kubernetes.

        --at <time>
            The moment. Default: now.
        --output <yaml|json|manifest>, -o
            manifest prints what kubectl apply takes. Default: yaml; other values stay as they are.
      """
          + SOURCE_HELP;

  private static final String DELETED_HELP =
      """
      Usage: rowan deleted [PREFIX] --since TIME [flags]

      Lists the keys that were deleted, newest first. PREFIX may be one of Kubernetes, such as
      deployments/default/. Without a PREFIX, Rowan lists all objects of Kubernetes. This brings a
      deleted namespace back:

        rowan deleted --namespace shop --since 2h --output manifest --show-secrets > shop.yaml
        kubectl apply --server-side -f shop.yaml

      The file has what existed when the deletion began. Read the summary before you apply it: it names
      what is left out, and the commands to run next.

        --since <time>, --until <time>
            Only deletions after the one and up to the other. Default: all that are known.
        --output <text|yaml|json|manifest|ownership>, -o
            manifest prints the objects that nobody has created again, for kubectl apply. ownership
            prints those that are back, with their owners and field managers. Default: text.
      """
          + SOURCE_HELP;

  private InspectOptions() {}

  static Invocation history(List<String> args, Map<String, String> env) throws UsageException {
    Arguments given = read(HISTORY, Set.of("since", "until"), args);
    if (given.isOn(CommandFlags.HELP)) {
      return new Invocation.Print(HISTORY_HELP);
    }
    if (given.others().isEmpty()) {
      throw new UsageException("history needs a key, such as deployments/default/web");
    }
    Question question = new Question.History(moment(given, "since"), moment(given, "until"));
    Output output = output(given, Output.TEXT, Set.of(Output.TEXT, Output.YAML, Output.JSON));
    return inspection(HISTORY, given, env, question, output);
  }

  static Invocation show(List<String> args, Map<String, String> env) throws UsageException {
    Arguments given = read(SHOW, Set.of("at"), args);
    if (given.isOn(CommandFlags.HELP)) {
      return new Invocation.Print(SHOW_HELP);
    }
    if (given.others().isEmpty() && !given.flags().containsKey(NAMESPACE)) {
      throw new UsageException("show needs a key, such as deployments/default/web, or --namespace");
    }
    Output output = output(given, Output.YAML, Set.of(Output.YAML, Output.JSON, Output.MANIFEST));
    return inspection(SHOW, given, env, new Question.State(moment(given, "at")), output);
  }

  static Invocation deleted(List<String> args, Map<String, String> env) throws UsageException {
    Arguments given = read(DELETED, Set.of("since", "until"), args);
    if (given.isOn(CommandFlags.HELP)) {
      return new Invocation.Print(DELETED_HELP);
    }
    Question question = new Question.Deleted(moment(given, "since"), moment(given, "until"));
    return inspection(
        DELETED, given, env, question, output(given, Output.TEXT, Set.of(Output.values())));
  }

  private static Arguments read(String command, Set<String> moments, List<String> args)
      throws UsageException {
    Set<String> valued = new HashSet<>(moments);
    valued.addAll(Set.of(OUTPUT, "o"));
    Arguments given = read(new CommandFlags(command, DATABASE, valued, Set.of(SHOW_SECRETS)), args);
    rename(given, "o", OUTPUT);
    return given;
  }

  /** Reads a command's own flags, and those that name keys and servers. */
  static Arguments read(CommandFlags own, List<String> args) throws UsageException {
    Set<String> valued = new HashSet<>(own.valued());
    valued.addAll(RemoteOptions.FLAGS);
    valued.addAll(Set.of(NAMESPACE, "n", ETCD_PREFIX));
    Arguments given =
        Arguments.read(
            MomentArgument.joined(args),
            new CommandFlags(own.command(), own.store(), valued, own.switches()));
    // As for kubectl, a space may separate a resource from a name.
    boolean two =
        given.others().size() > 1
            && given.others().stream().limit(2).noneMatch(word -> word.contains("/"));
    CommandFlags.rejectMore(own.command(), given, two ? 2 : 1);
    rename(given, "n", NAMESPACE);
    return given;
  }

  private static void rename(Arguments given, String from, String to) {
    FlagValue value = given.flags().remove(from);
    if (value != null) {
      given.flags().put(to, value);
    }
  }

  static KeyNames names(Arguments given) {
    FlagValue namespace = given.flags().get(NAMESPACE);
    FlagValue prefix = given.flags().get(ETCD_PREFIX);
    return new KeyNames(
        String.join("/", given.others()),
        namespace == null ? "" : namespace.text(),
        prefix == null ? KeyNames.REGISTRY : prefix.text());
  }

  private static Invocation inspection(
      String command, Arguments given, Map<String, String> env, Question question, Output output)
      throws UsageException {
    return new Invocation.Inspect(
        new Inspection(
            store(command, given, env), question, names(given), output, given.isOn(SHOW_SECRETS)));
  }

  private static Store store(String command, Arguments given, Map<String, String> env)
      throws UsageException {
    boolean database = DATABASE.stream().anyMatch(flag -> given.flags().containsKey(flag.key()));
    if (!database) {
      return new Store.Served(RemoteOptions.servers(given, env), RemoteOptions.flags(given));
    }
    for (String flag : RemoteOptions.FLAGS) {
      if (given.flags().containsKey(flag)) {
        throw new UsageException(
            command + ": --" + flag + " is for a running server, not for a database");
      }
    }
    FlagValue endpoint = given.flags().get(Flag.ENDPOINT.key());
    if (endpoint != null && endpoint.text().matches("https?://.*")) {
      throw new UsageException(
          command + ": --endpoint names a database. For a running server, use --endpoints");
    }
    return new Store.InDatabase(Options.endpoint(Flags.some(DATABASE, given, env)));
  }

  private static Output output(Arguments given, Output fallback, Set<Output> allowed)
      throws UsageException {
    FlagValue value = given.flags().get(OUTPUT);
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

  static Moment moment(Arguments given, String flag) throws UsageException {
    @Nullable FlagValue value = given.flags().get(flag);
    return value == null ? Moment.getDefaultInstance() : MomentArgument.parse(value);
  }
}
