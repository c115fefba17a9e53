package dev.rowan.cli;

import dev.rowan.cli.inspect.Inspection;
import dev.rowan.cli.inspect.Inspection.Output;
import dev.rowan.cli.inspect.Inspection.Question;
import dev.rowan.cli.inspect.Inspection.Store;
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

  private static final String SOURCE_HELP =
      """
        --namespace <text>, -n
            Only objects of this Kubernetes namespace, and the namespace itself.
        --show-secrets
            Show the values of Secrets. The server logs who asked for them.

      Times are like 2026-12-18T03:10:00Z, 2h or 1h30m ago, or a revision.

      Rowan queries the server at http://127.0.0.1:2379, or:

        --endpoints <URL,...>
            URLs of the store's servers, of which one has to answer.
        --cacert <path>
            CA certificates that verify the servers. Default: Java's.
        --cert <path>, --key <path>
            Client certificate and key.
        --user <name:password>
            User of the servers. ETCDCTL_USER keeps it off the command line.
        --endpoint <URL>, --data-dir <path>
            Read this database, as the server's flags name it. Stop a server that uses a SQLite file.

      The variables of etcdctl count too: ETCDCTL_ENDPOINTS, ETCDCTL_CACERT and so on.
      """;

  private static final String HISTORY_HELP =
      """
      Usage: rowan history KEY [flags]

      Prints the changes of a key, newest first: their times, revisions, and what was different. KEY
      may be an object of Kubernetes, such as deployments/default/web. If it ends with a slash, Rowan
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

      Prints a key as it was. KEY may be an object of Kubernetes, such as deployments/default/web. If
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

        rowan deleted --namespace shop --since 2h --output manifest --show-secrets |
          kubectl apply --server-side -f -

      Run it again if kubectl reports that a kind is missing.

        --since <time>, --until <time>
            Only deletions after the one and up to the other. Default: all that are known.
        --output <text|yaml|json|manifest>, -o
            manifest prints the last state of each object that nobody has created again, for
            kubectl apply. Default: text.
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
    if (given.others().isEmpty() && !given.flags().containsKey(Names.NAMESPACE)) {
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

  /** Names of the flags that all three commands have. */
  private static final class Names {
    private static final String NAMESPACE = "namespace";
    private static final String OUTPUT = "output";
    private static final Set<String> SHORT = Set.of("n", "o");
  }

  private static Arguments read(String command, Set<String> moments, List<String> args)
      throws UsageException {
    Set<String> valued = new HashSet<>(moments);
    valued.addAll(RemoteOptions.FLAGS);
    valued.addAll(Set.of(Names.NAMESPACE, Names.OUTPUT));
    valued.addAll(Names.SHORT);
    Arguments given =
        Arguments.read(args, new CommandFlags(command, DATABASE, valued, Set.of(SHOW_SECRETS)));
    CommandFlags.rejectMore(command, given, 1);
    rename(given, "n", Names.NAMESPACE);
    rename(given, "o", Names.OUTPUT);
    return given;
  }

  private static void rename(Arguments given, String from, String to) {
    FlagValue value = given.flags().remove(from);
    if (value != null) {
      given.flags().put(to, value);
    }
  }

  private static Invocation inspection(
      String command, Arguments given, Map<String, String> env, Question question, Output output)
      throws UsageException {
    FlagValue namespace = given.flags().get(Names.NAMESPACE);
    return new Invocation.Inspect(
        new Inspection(
            store(command, given, env),
            question,
            given.others().isEmpty() ? "" : given.others().getFirst(),
            namespace == null ? "" : namespace.text(),
            output,
            given.isOn(SHOW_SECRETS)));
  }

  private static Store store(String command, Arguments given, Map<String, String> env)
      throws UsageException {
    boolean database = DATABASE.stream().anyMatch(flag -> given.flags().containsKey(flag.key()));
    if (!database) {
      return new Store.Served(RemoteOptions.servers(given, env));
    }
    for (String flag : RemoteOptions.FLAGS) {
      if (given.flags().containsKey(flag)) {
        throw new UsageException(
            command + ": --" + flag + " is for a running server, not for a database");
      }
    }
    return new Store.InDatabase(Options.endpoint(Flags.some(DATABASE, given, env)));
  }

  private static Output output(Arguments given, Output fallback, Set<Output> allowed)
      throws UsageException {
    FlagValue value = given.flags().get(Names.OUTPUT);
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

  private static Moment moment(Arguments given, String flag) throws UsageException {
    @Nullable FlagValue value = given.flags().get(flag);
    return value == null ? Moment.getDefaultInstance() : MomentArgument.parse(value);
  }
}
