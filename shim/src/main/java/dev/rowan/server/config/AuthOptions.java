package dev.rowan.server.config;

import dev.rowan.api.access.JwtKey;
import dev.rowan.api.access.JwtOptions;
import dev.rowan.api.access.Passwords;
import dev.rowan.dialects.TextFile;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the flags for authentication and tokens. Key files are loaded and validated here, so that
 * an invalid one makes startup fail.
 */
final class AuthOptions {
  /** etcd's default token TTL, which applies when the flag is 0. */
  private static final int TOKEN_TTL_SECONDS = 300;

  private static final int PASSWORD_FILE_BYTES_MAX = 4096;

  /**
   * The variable with which Bitnami's image sets root's password. It has no flag, because other
   * users can read a command line. It also applies next to a configuration file.
   */
  static final String ROOT_PASSWORD = "ETCD_ROOT_PASSWORD";

  private AuthOptions() {}

  static ServerConfig.Auth read(Flags flags) throws UsageException {
    return new ServerConfig.Auth(
        jwt(flags), flags.get(Flag.BCRYPT_COST).count(), rootPassword(flags));
  }

  private static @Nullable String rootPassword(Flags flags) throws UsageException {
    String variable = flags.env.getOrDefault(ROOT_PASSWORD, "");
    FlagValue file = flags.get(Flag.ROOT_PASSWORD_FILE);
    if (variable.isEmpty() && file.isEmpty()) {
      return null;
    }
    FlagValue source = variable.isEmpty() ? file : new FlagValue(FlagType.ANY, "", ROOT_PASSWORD);
    if (!variable.isEmpty() && !file.isEmpty()) {
      throw source.error(" and " + file.label() + " cannot be used together: remove one of them");
    }
    if (flags.has(Flag.FOLLOW)) {
      throw source.error(
          " and "
              + flags.get(Flag.FOLLOW).label()
              + " cannot be used together: a mirror has no users. Set the password after rowan"
              + " switch, and remove --follow");
    }
    String password = variable.isEmpty() ? content(file) : variable;
    String place = variable.isEmpty() ? file.path().toString() : "the variable";
    if (password.isBlank()
        || password.lines().count() > 1
        || password.getBytes(StandardCharsets.UTF_8).length > Passwords.BYTES_MAX) {
      throw source.error(
          ": " + place + " must contain one line with a password of at most 72 bytes");
    }
    if (!password.equals(password.strip())) {
      throw source.error(": the password in " + place + " starts or ends with a space; remove it");
    }
    return password;
  }

  private static String content(FlagValue flag) throws UsageException {
    Path file = flag.path();
    try {
      return TextFile.value(
          TextFile.decode(TextFile.bytes(file, file.toString(), PASSWORD_FILE_BYTES_MAX)));
    } catch (CharacterCodingException e) {
      throw flag.error(": " + file + " is not text in UTF-8");
    } catch (IOException e) {
      throw flag.error(": " + e.getMessage());
    }
  }

  static Duration simpleTokenTtl(Flags flags) throws UsageException {
    long ttl = flags.get(Flag.AUTH_TOKEN_TTL).number();
    return Duration.ofSeconds(ttl == 0 ? TOKEN_TTL_SECONDS : ttl);
  }

  private static @Nullable JwtKey jwt(Flags flags) throws UsageException {
    FlagValue value = flags.get(Flag.AUTH_TOKEN);
    String[] parts = value.text().split(",", -1);
    if (parts[0].equals("simple") && parts.length == 1) {
      return null;
    }
    if (!parts[0].equals("jwt")) {
      throw value.malformed();
    }
    Map<String, String> options = new HashMap<>();
    for (int i = 1; i < parts.length; i++) {
      String[] pair = parts[i].split("=", -1);
      if (pair.length != 2 || options.put(pair[0], pair[1]) != null) {
        throw value.malformed();
      }
    }
    return key(flags, value, options);
  }

  private static JwtKey key(Flags flags, FlagValue value, Map<String, String> options)
      throws UsageException {
    String ttl = options.remove("ttl");
    for (String name : options.keySet()) {
      if (!JwtOptions.NAMES.contains(name)) {
        flags.note("--auth-token has an unknown option: " + name, value);
      }
    }
    try {
      return new JwtOptions(options, ttl == null || ttl.isEmpty() ? JwtOptions.TTL : ttl(ttl))
          .key();
    } catch (IllegalArgumentException e) {
      throw value.error(": " + e.getMessage());
    }
  }

  private static Duration ttl(String text) {
    try {
      return GoDuration.parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("ttl must be " + FlagType.DURATION.expected, e);
    }
  }
}
