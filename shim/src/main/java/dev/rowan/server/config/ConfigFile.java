package dev.rowan.server.config;

import dev.rowan.dialects.TextFile;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * Reads a configuration file, which is a YAML mapping from flag names (without leading dashes) to
 * values. The parser is as lenient as etcd's: a key without a value keeps the default, unknown keys
 * are ignored, keys may contain upper-case letters, and the last of several duplicate keys wins.
 */
final class ConfigFile {
  private static final Set<String> SECTIONS =
      Set.of("client-transport-security", "peer-transport-security", "socket-options");

  /**
   * The flags that specify the store's location. A misspelling of one of these keys is an error. If
   * the key were ignored, the server would create an empty store in the wrong location.
   */
  private static final Set<Flag> LOCATION_FLAGS = Set.of(Flag.ENDPOINT, Flag.DATA_DIR);

  /**
   * Keys that have no corresponding flag and that Rowan can't honor. They are rejected rather than
   * ignored, because they control who may connect and which members form a cluster.
   */
  private static final Set<String> REFUSED = Set.of("allowed-cn", "discovery-config");

  private static final LoadSettings SETTINGS =
      LoadSettings.builder().setAllowDuplicateKeys(true).build();

  private static final Pattern YES = Pattern.compile("(?i)y|yes|on");
  private static final Pattern NO = Pattern.compile("(?i)n|no|off");

  private ConfigFile() {}

  /**
   * Returns the flags in the file, keyed by name. Adds a note if the file contains unknown keys.
   */
  static Map<String, FlagValue> read(FlagValue file, List<Flags.Note> notes) throws UsageException {
    Map<String, FlagValue> given = new HashMap<>();
    List<String> unknown = new ArrayList<>();
    for (Map.Entry<String, @Nullable Object> entry : flat(mapping(file)).entrySet()) {
      String key = entry.getKey();
      // The YAML library parses "~", the short form of null, as a string.
      Object value = "~".equals(entry.getValue()) ? null : entry.getValue();
      Flag flag = FlagNames.findSettable(key);
      if (flag == null || flag == Flag.CONFIG_FILE) {
        if (REFUSED.contains(key) && value != null) {
          throw new UsageException(
              "%s (from %s) is not supported by this version of Rowan: remove it"
                  .formatted(key, file.text()));
        }
        rejectMisspelledLocation(key, file);
        unknown.add(key);
      } else if (value != null) {
        String text = text(flag, value);
        if (text == null) {
          throw flag.value("", file.text()).error(" must be a value or a list of values");
        }
        // Templates often write '' or [] for an unset value, and etcd then uses the default.
        if (!text.isEmpty() || flag.type == FlagType.TEXT) {
          given.put(key, flag.value(text, file.text()));
        }
      }
    }
    if (!unknown.isEmpty()) {
      notes.add(
          new Flags.Note(
              "unknown keys of the configuration file are ignored",
              "keys",
              String.join(", ", unknown)));
    }
    return given;
  }

  private static void rejectMisspelledLocation(String key, FlagValue file) throws UsageException {
    Flag meant = FlagNames.closestMatch(key);
    if (meant != null && LOCATION_FLAGS.contains(meant)) {
      throw new UsageException(
          "unknown flag %s (from %s); did you mean %s?".formatted(key, file.text(), meant.key()));
    }
  }

  private static Map<?, ?> mapping(FlagValue file) throws UsageException {
    Object root;
    try {
      String yaml = TextFile.decode(Files.readAllBytes(file.path()));
      root = new Load(SETTINGS).loadFromString(yaml);
    } catch (NoSuchFileException e) {
      throw file.error(": no such file: " + file.text());
    } catch (IOException e) {
      throw file.error(": cannot read " + file.text() + ": " + FileErrors.reason(e));
    } catch (YamlEngineException e) {
      throw file.error(": " + file.text() + " is not YAML: " + problem(e));
    } catch (StackOverflowError e) {
      // The YAML library parses nested values recursively and has no depth limit.
      throw file.error(": " + file.text() + " is nested too deeply");
    }
    if (root == null) {
      return Map.of();
    }
    if (root instanceof Map<?, ?> mapping) {
      return mapping;
    }
    throw file.error(": " + file.text() + " must contain flags, such as data-dir: /var/lib/rowan");
  }

  /**
   * Flattens the nested sections of etcd's configuration file, and maps their keys to flag names.
   */
  private static Map<String, @Nullable Object> flat(Map<?, ?> mapping) {
    Map<String, @Nullable Object> flat = new LinkedHashMap<>();
    for (Map.Entry<?, ?> entry : mapping.entrySet()) {
      String key = lowerCase(entry.getKey());
      if (!SECTIONS.contains(key)) {
        flat.put(key, entry.getValue());
      } else if (entry.getValue() instanceof Map<?, ?> nested) {
        nested.forEach((given, value) -> {
          String name = lowerCase(given);
          flat.put(
              switch (key) {
                case "peer-transport-security" -> peerFlagName(name);
                case "socket-options" -> "socket-" + name;
                default -> clientFlagName(name);
              },
              value);
        });
      }
    }
    return flat;
  }

  private static String lowerCase(Object key) {
    return String.valueOf(key).toLowerCase(Locale.ROOT);
  }

  private static String peerFlagName(String name) {
    return switch (name) {
      case "allowed-cn" -> "peer-cert-allowed-cn";
      case "allowed-hostname" -> "peer-cert-allowed-hostname";
      default -> "peer-" + name;
    };
  }

  private static String clientFlagName(String name) {
    return name.equals("allowed-hostname") ? "client-cert-allowed-hostname" : name;
  }

  /**
   * Returns the parse error and its line number. The library's full message isn't used because it
   * quotes the file, which may contain a password.
   */
  private static String problem(YamlEngineException e) {
    if (e instanceof MarkedYamlEngineException marked) {
      return marked.getProblemMark().map(at -> "line " + (at.getLine() + 1) + ": ").orElse("")
          + marked.getProblem();
    }
    return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
  }

  /**
   * Returns whether a YAML value is a map or a collection. Such a value may be self-referential.
   */
  private static boolean nested(@Nullable Object value) {
    return value instanceof Map || value instanceof Collection;
  }

  /**
   * Returns a flag's value in command-line form, or null if the value is nested. As in etcd's
   * configuration files, a duration without a unit is in nanoseconds.
   */
  private static @Nullable String text(Flag flag, Object value) {
    if (value instanceof List<?> list && list.stream().noneMatch(ConfigFile::nested)) {
      return list.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
    if (nested(value)) {
      return null;
    }
    String text = String.valueOf(value);
    if (flag.type == FlagType.DURATION) {
      return value instanceof Number ? text + "ns" : text;
    }
    if (flag.type == FlagType.BOOL) {
      return YES.matcher(text).matches() ? "true" : NO.matcher(text).matches() ? "false" : text;
    }
    if (!flag.type.isNumber()) {
      return text;
    }
    // Helm writes large numbers as 8.589934592e+09.
    return value instanceof Double number && Double.isFinite(number)
        ? BigDecimal.valueOf(number).stripTrailingZeros().toPlainString()
        : text.replace("_", "");
  }
}
