package dev.rowan.server.config;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The flags that the user set: only those of the configuration file if there is one, otherwise
 * those of the command line and the environment. The command line takes precedence.
 */
public final class Flags {
  private static final String ETCD = "ETCD_";

  private static final String ROWAN = "ROWAN_";

  /** A second variable for --endpoint. */
  private static final String OWN_ENDPOINT = ROWAN + "ENDPOINT";

  /** Flags that etcd doesn't have, besides the backup's. Their variables may begin with ROWAN_. */
  private static final Set<Flag> OWN =
      Set.of(
          Flag.ENDPOINT,
          Flag.BEGIN_EMPTY,
          Flag.IGNORE_NEWER_SOURCE,
          Flag.ENABLE_CONSOLE,
          Flag.QUOTA_POLICY,
          Flag.QUOTA_LIMITS,
          Flag.HISTORY_RETENTION,
          Flag.HISTORY_QUOTA_BYTES,
          Flag.HISTORY_EXCLUDE,
          Flag.FOLLOW,
          Flag.FOLLOW_CACERT,
          Flag.FOLLOW_CERT,
          Flag.FOLLOW_KEY);

  /** URLs as in etcdctl's --endpoints, or hosts with and without ports. */
  private static final Pattern CLIENTS =
      Pattern.compile("(https?|unixs?)://.*|(?!sqlite$)[^/@()]+");

  /** By the flags' names without dashes. */
  private final Map<String, FlagValue> given;

  private final List<Note> notes;
  private final Set<String> withoutEffect = new TreeSet<>();

  /** The process's variables. Some complete a database's URL, also in a configuration file. */
  final Map<String, String> env;

  private Flags(Map<String, FlagValue> given, List<Note> notes, Map<String, String> env) {
    this.env = env;
    this.given = given;
    this.notes = notes;
  }

  /** A warning about a flag, which is logged once the log is set up. */
  public record Note(String message, String key, String value) {}

  /** Reads the server's command line. */
  public static Map<String, FlagValue> arguments(List<String> args) throws UsageException {
    Map<String, FlagValue> given = new HashMap<>();
    Arguments.flags(args, (name, _) -> FlagNames.type(name))
        .forEach((name, value) -> given.put(FormerFlags.successor(name), value));
    return given;
  }

  /**
   * Adds variables and the configuration file to the command line's flags.
   *
   * @param arguments flags of the command line by name
   */
  public static Flags read(Map<String, FlagValue> arguments, Map<String, String> env)
      throws UsageException {
    List<Note> notes = new ArrayList<>();
    Map<String, FlagValue> given = new HashMap<>(arguments);
    if (given.containsKey(Flag.HELP.key()) || given.containsKey(Flag.VERSION.key())) {
      return new Flags(given, notes, env);
    }
    environment(AddedMembers.unquoted(env), notes).forEach(given::putIfAbsent);
    FlagValue file = given.get(Flag.CONFIG_FILE.key());
    if (file != null) {
      notes.clear();
      notes.add(
          new Note(
              "only the configuration file is used: other flags and variables are ignored",
              "config-file",
              file.text()));
      given = ConfigFile.read(file, notes);
    }
    Flags flags = new Flags(given, notes, env);
    flags.checkSupport();
    return flags;
  }

  /**
   * Reads some of the server's flags for a command. Variables count only if none is an argument.
   */
  public static Flags some(Set<Flag> flags, Arguments arguments, Map<String, String> env)
      throws UsageException {
    Map<String, FlagValue> given = new HashMap<>();
    Map<String, String> variables = new HashMap<>();
    variables.put(OWN_ENDPOINT, env.getOrDefault(OWN_ENDPOINT, ""));
    for (Flag flag : flags) {
      FlagValue value = arguments.flags().get(flag.key());
      if (value != null) {
        given.put(flag.key(), value);
      }
      variables.put(ETCD + flag.name(), env.getOrDefault(ETCD + flag.name(), ""));
    }
    List<Note> notes = new ArrayList<>();
    return new Flags(given.isEmpty() ? environment(variables, notes) : given, notes, env);
  }

  /** Reads some of the server's flags for a command. Each argument replaces its own variable. */
  public static Flags each(Set<Flag> flags, Arguments arguments, Map<String, String> env)
      throws UsageException {
    Map<String, FlagValue> given = new HashMap<>();
    Map<String, String> variables = new HashMap<>();
    for (Flag flag : flags) {
      FlagValue value = arguments.flags().get(flag.key());
      if (value != null) {
        given.put(flag.key(), value);
      } else {
        for (String variable : List.of(ETCD + flag.name(), ROWAN + flag.name())) {
          variables.put(variable, env.getOrDefault(variable, ""));
        }
      }
    }
    List<Note> notes = new ArrayList<>();
    given.putAll(environment(variables, notes));
    return new Flags(given, notes, env);
  }

  private static Map<String, FlagValue> environment(Map<String, String> env, List<Note> notes)
      throws UsageException {
    Map<String, FlagValue> given = new HashMap<>();
    for (String variable : env.keySet().stream().sorted().toList()) {
      String value = env.get(variable);
      boolean own = variable.startsWith(ROWAN);
      if (value == null || value.isEmpty() || !(own || variable.startsWith(ETCD))) {
        continue;
      }
      String name = variable.substring(variable.indexOf('_') + 1);
      Flag flag = FlagNames.setting(name.toLowerCase(Locale.ROOT).replace('_', '-'));
      if (own && (flag == null || !(OWN.contains(flag) || flag.group == Flag.Group.BACKUP))) {
        continue; // a variable of the start script, or of a command
      }
      // Clients of etcd use ETCD_ENDPOINT for its address.
      if (flag == null || (flag == Flag.ENDPOINT && !own && isOfClients(value))) {
        notes.add(new Note("unrecognized environment variable", "variable", variable));
        continue;
      }
      FlagValue before = given.put(flag.key(), flag.value(value, variable));
      if (before != null && !before.text().equals(value)) {
        throw new UsageException(
            ETCD
                + flag.name()
                + " and "
                + ROWAN
                + flag.name()
                + (flag == Flag.ENDPOINT ? " name different databases" : " differ")
                + ": set only one of them");
      }
    }
    return given;
  }

  /** Whether a value of ETCD_ENDPOINT is the address of an etcd, not of a database. */
  public static boolean isOfClients(String endpoint) {
    return CLIENTS.matcher(endpoint).matches();
  }

  /** Also collects the flags that have no effect. */
  private void checkSupport() throws UsageException {
    if (given.containsKey(Flag.FEATURE_GATES.key())) {
      FeatureGates.check(get(Flag.FEATURE_GATES));
    }
    for (Map.Entry<String, FlagValue> other : given.entrySet()) {
      String name = other.getKey();
      if (FlagNames.find(name) == null && FormerFlags.hasNoEffect(name, other.getValue())) {
        hasNoEffect(other.getValue());
      }
    }
    for (Flag flag : Flag.values()) {
      FlagValue value = given(flag);
      if (value == null) {
        continue;
      }
      if (changesNothing(flag)) {
        continue;
      }
      if (flag.support == Flag.Support.NO_MEANING) {
        hasNoEffect(value);
      } else if (flag.support == Flag.Support.NOT_SERVED) {
        String allowed = String.join(" or ", flag.idleValues);
        throw value.error(
            " is not supported by this version of Rowan: leave it out"
                + (allowed.isEmpty() ? "" : ", or set it to " + allowed));
      }
    }
  }

  /** A flag of a feature that isn't used, or that Rowan doesn't have. */
  public void hasNoEffect(FlagValue value) {
    withoutEffect.add(value.label());
  }

  public List<Note> notes() {
    List<Note> all = new ArrayList<>(notes);
    if (!withoutEffect.isEmpty()) {
      all.add(
          new Note(
              "these flags have no effect in Rowan", "flags", String.join(", ", withoutEffect)));
    }
    return all.stream().distinct().toList();
  }

  public void note(String message, FlagValue about) {
    notes.add(new Note(message, "flag", about.label()));
  }

  public @Nullable FlagValue given(Flag flag) {
    return given.get(flag.key());
  }

  /** Replaces the default of a flag. */
  public void defaultTo(Flag flag, String text) {
    given.putIfAbsent(flag.key(), new FlagValue(flag.type, text, flag.dashed()));
  }

  /** The value that the user set, or the default. */
  public FlagValue get(Flag flag) {
    FlagValue value = given(flag);
    return value != null ? value : new FlagValue(flag.type, flag.fallback, flag.dashed());
  }

  /**
   * Returns the switches that are on. Also checks all numbers and durations, except those for
   * quorums and tracing: these are checked only if the feature is on.
   */
  Set<Flag> switches() throws UsageException {
    Set<Flag> on = EnumSet.noneOf(Flag.class);
    for (Flag flag : Flag.values()) {
      if (flag.support == Flag.Support.SERVED && flag.group != Flag.Group.TRACING) {
        FlagValue value = get(flag);
        if (flag.type == FlagType.BOOL && value.bool()) {
          on.add(flag);
        } else if (flag.type == FlagType.DURATION) {
          var _ = value.duration();
        } else if (flag.type.isNumber()) {
          var _ = value.number();
        }
      }
    }
    return on;
  }

  /** Whether the value, or the default, isn't empty. */
  boolean has(Flag flag) {
    return !get(flag).isEmpty();
  }

  /** Whether the value is accepted although the flag isn't supported here. */
  boolean changesNothing(Flag flag) throws UsageException {
    FlagValue value = get(flag);
    String text = flag.type == FlagType.BOOL ? String.valueOf(value.bool()) : value.text();
    return text.isEmpty() || flag.idleValues.contains(text);
  }

  /** An error that begins with the names of two flags. */
  UsageException contradiction(Flag one, Flag other, String how) {
    return get(one).error(" and " + get(other).label() + how);
  }
}
