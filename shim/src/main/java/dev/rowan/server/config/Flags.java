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
 * The flags that the user set. If there is a configuration file, only its flags are used. Otherwise
 * the flags come from the command line and the environment, and the command line takes precedence.
 */
public final class Flags {
  private static final String ETCD = "ETCD_";

  private static final String ROWAN = "ROWAN_";

  /** An alternative environment variable for --endpoint. */
  private static final String ROWAN_ENDPOINT = ROWAN + "ENDPOINT";

  /**
   * Rowan-specific flags that can also be set by a ROWAN_ environment variable. All backup flags
   * can be set that way too.
   */
  private static final Set<Flag> ROWAN_FLAGS =
      Set.of(
          Flag.ENDPOINT,
          Flag.STATE_DIR,
          Flag.ON_LOST_WRITES,
          Flag.FAILOVER_REPLAY,
          Flag.ROOT_PASSWORD_FILE,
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

  /**
   * Matches a client address: a URL as in etcdctl's --endpoints, or a host with or without a port.
   */
  private static final Pattern CLIENT_ADDRESS =
      Pattern.compile("(https?|unixs?)://.*|(?!sqlite$)[^/@()]+");

  /** The values that were set, keyed by flag name without leading dashes. */
  private final Map<String, FlagValue> given;

  private final List<Note> notes;
  private final Set<String> withoutEffect = new TreeSet<>();

  /**
   * The process's environment variables. Some of them supply missing parts of a database URL, even
   * if the URL comes from a configuration file.
   */
  final Map<String, String> env;

  private Flags(Map<String, FlagValue> given, List<Note> notes, Map<String, String> env) {
    this.env = env;
    this.given = given;
    this.notes = notes;
  }

  /** A warning about a flag, to be logged once logging has been set up. */
  public record Note(String message, String key, String value) {}

  /** Reads the server's command line. */
  public static Map<String, FlagValue> arguments(List<String> args) throws UsageException {
    Map<String, FlagValue> given = new HashMap<>();
    Arguments.flags(args, (name, _) -> FlagNames.type(name))
        .forEach((name, value) -> given.put(FormerFlags.successor(name), value));
    return given;
  }

  /**
   * Merges the environment variables and the configuration file with the command-line flags.
   *
   * @param arguments the command-line flags, keyed by name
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
   * Reads a subset of the server's flags for a command. Environment variables are used only if none
   * of these flags is on the command line.
   */
  public static Flags readSubset(Set<Flag> flags, Arguments arguments, Map<String, String> env)
      throws UsageException {
    Map<String, FlagValue> given = new HashMap<>();
    Map<String, String> variables = new HashMap<>();
    variables.put(ROWAN_ENDPOINT, env.getOrDefault(ROWAN_ENDPOINT, ""));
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

  /**
   * Reads a subset of the server's flags for a command. Each flag that isn't on the command line
   * falls back to its environment variable.
   */
  public static Flags readSubsetPerFlag(
      Set<Flag> flags, Arguments arguments, Map<String, String> env) throws UsageException {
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
      if (variable.equals(AuthOptions.ROOT_PASSWORD)) {
        continue;
      }
      String name = variable.substring(variable.indexOf('_') + 1);
      Flag flag = FlagNames.findSettable(name.toLowerCase(Locale.ROOT).replace('_', '-'));
      if (own
          && (flag == null || !(ROWAN_FLAGS.contains(flag) || flag.group == Flag.Group.BACKUP))) {
        // This variable isn't a server flag. It is meant for the start script or a subcommand.
        continue;
      }
      // etcd clients also use ETCD_ENDPOINT, so ignore the variable if its value is an etcd
      // server's address rather than a database URL.
      if (flag == null || (flag == Flag.ENDPOINT && !own && isClientAddress(value))) {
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

  /**
   * Returns whether a value of ETCD_ENDPOINT is the address of an etcd server rather than of a
   * database.
   */
  public static boolean isClientAddress(String endpoint) {
    return CLIENT_ADDRESS.matcher(endpoint).matches();
  }

  /** Rejects unsupported flags, and collects the flags that have no effect. */
  private void checkSupport() throws UsageException {
    if (given.containsKey(Flag.FEATURE_GATES.key())) {
      FeatureGates.check(get(Flag.FEATURE_GATES));
    }
    for (Map.Entry<String, FlagValue> other : given.entrySet()) {
      String name = other.getKey();
      if (FlagNames.find(name) == null && FormerFlags.hasNoEffect(name, other.getValue())) {
        recordIgnored(other.getValue());
      }
    }
    for (Flag flag : Flag.values()) {
      FlagValue value = given(flag);
      if (value == null) {
        continue;
      }
      if (isNoOp(flag)) {
        continue;
      }
      if (flag.support == Flag.Support.NO_MEANING) {
        recordIgnored(value);
      } else if (flag.support == Flag.Support.NOT_SERVED) {
        String allowed = String.join(" or ", flag.noOpValues);
        throw value.error(
            " is not supported by this version of Rowan: remove it"
                + (allowed.isEmpty() ? "" : ", or set it to " + allowed));
      }
    }
  }

  /** Records that a flag has no effect, because its feature is unused or doesn't exist in Rowan. */
  public void recordIgnored(FlagValue value) {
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

  /** Returns the value that the user set, or else the default. */
  public FlagValue get(Flag flag) {
    FlagValue value = given(flag);
    return value != null ? value : new FlagValue(flag.type, flag.defaultValue, flag.dashed());
  }

  /**
   * Returns the boolean flags that are on. Also validates the numeric and duration flags, except
   * for the quorum and tracing flags, which are validated only when their feature is enabled.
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

  /**
   * Returns whether the flag's effective value (the given value, or else the default) is non-empty.
   */
  boolean has(Flag flag) {
    return !get(flag).isEmpty();
  }

  /**
   * Returns whether the flag's value is a no-op, and is therefore accepted even where the flag
   * isn't supported.
   */
  boolean isNoOp(Flag flag) throws UsageException {
    FlagValue value = get(flag);
    String text = flag.type == FlagType.BOOL ? String.valueOf(value.bool()) : value.text();
    return text.isEmpty() || flag.noOpValues.contains(text);
  }

  /** Creates an exception whose message starts with the names of two conflicting flags. */
  UsageException contradiction(Flag one, Flag other, String how) {
    return get(one).error(" and " + get(other).label() + how);
  }
}
