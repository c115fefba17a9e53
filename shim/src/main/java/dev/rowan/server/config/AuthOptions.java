package dev.rowan.server.config;

import dev.rowan.api.access.JwtKey;
import dev.rowan.api.access.JwtOptions;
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

  private AuthOptions() {}

  static ServerConfig.Auth read(Flags flags) throws UsageException {
    return new ServerConfig.Auth(jwt(flags), flags.get(Flag.BCRYPT_COST).count());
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
