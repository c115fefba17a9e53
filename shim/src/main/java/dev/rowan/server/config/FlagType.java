package dev.rowan.server.config;

/**
 * The type of a flag's value. It defines the placeholder in the help text, the description in error
 * messages, and the valid range of a number. If the value must be one of several keywords, the
 * placeholder lists them.
 */
public enum FlagType {
  TEXT("text", "text"),
  PATH("path", "a path"),
  DATABASE("URL", "sqlite:///path, or postgres:// or mysql://user:password@host:port/database"),
  URLS("URL,...", "a list of URLs like http://127.0.0.1:2379, separated by commas"),
  PREFIXES("prefix,...", "a list of prefixes, separated by commas"),
  NAMES("name,...", "a list of names, separated by commas"),
  MEMBERS(
      "name=URL,...",
      "a list like a=http://10.0.0.1:2380,b=http://10.0.0.2:2380, each with a host and a port"),
  PEER_URLS("URL,...", "a list of URLs like http://10.0.0.1:2380, separated by commas"),
  LISTEN_PEER("URL,...", "a list of URLs like http://0.0.0.0:2380, separated by commas"),
  CLUSTER_STATE("new|existing|auto", "new, existing or auto"),
  TLS_VERSION("version", "TLS1.2 or TLS1.3"),
  SUITES("suite,...", "a list of cipher suites by their Go names, separated by commas"),
  ORIGINS("origin,...", "* or a list of origins like https://example.com, separated by commas"),
  HOSTS("host,...", "* or a list of host names, separated by commas"),
  DURATION("duration", "a duration like 100ms, 5s, 1h30m or 7d"),
  ARCHIVE("URL", "s3://bucket/prefix or file:///directory"),
  S3_URL("URL", "a URL like https://s3.example.com:9000"),
  MILLIS("ms", "a number of milliseconds above 0", 1, Integer.MAX_VALUE),
  COUNT("number", "a number above 0", 1, Integer.MAX_VALUE),
  STREAMS("number", "a number above 0", 1, 0xffffffffL),
  WHOLE("number", "0 or a number above 0", 0, Long.MAX_VALUE),
  YEARS("years", "a number of years from 1 to 1000", 1, 1000),
  /**
   * A request size, limited so that the message length still fits into an int after adding 512 KiB
   * of gRPC overhead.
   */
  BYTES(
      "bytes",
      "a number of bytes from 1 to 2146959359, or a size like 2MiB",
      1,
      Integer.MAX_VALUE - 512L * 1024),
  QUOTA(
      "bytes",
      "a number of bytes, 0 for 2 GiB, a negative number for no limit, or a size like 8GiB",
      Long.MIN_VALUE,
      Long.MAX_VALUE),
  QUOTA_POLICY("alarm|fair", "alarm or fair"),
  PREFIX_SIZES("prefix=bytes,...", "a list like /registry/events/=512MiB,/tenant-a/=1GiB"),
  BOOL("", "true or false"),
  COMPACTION_MODE("periodic|revision", "periodic or revision"),
  RETENTION(
      "hours|duration|number",
      "a number of hours or a duration of at least 100ms with --auto-compaction-mode=periodic, or a"
          + " number of revisions with --auto-compaction-mode=revision"),
  TOKENS("simple|jwt,...", "simple, or jwt,sign-method=...,pub-key=...,priv-key=...,ttl=..."),
  /**
   * A number of seconds. The limit ensures that 1.5 times the value, in nanoseconds, fits in a
   * long.
   */
  SECONDS("seconds", "a number of seconds up to 1000000000, or 0 for 300", 0, 1_000_000_000),
  COST("number", "a number from 4 to 31", 4, 31),
  LOSS_POLICY("continue|stop", "continue or stop"),
  METRICS_EXTENT("basic|extensive", "basic or extensive"),
  LEVEL("debug|info|warn|error|panic|fatal", "debug, info, warn, error, panic or fatal"),
  ADDRESS("host:port", "a host and a port like localhost:4317"),
  PER_MILLION("number", "a number from 0 to 1000000", 0, 1_000_000),
  LINES("json|console", "json or console"),
  KINE_LINES("plain|json", "plain or json"),
  OUTPUTS("output,...", "a list of default, stderr, stdout or file paths, separated by commas"),
  /** An arbitrary value, for which error messages give no expected format. */
  ANY("", "");

  public final String placeholder;
  final String expected;
  final long min;
  final long max;

  FlagType(String placeholder, String expected) {
    this(placeholder, expected, 0, 0);
  }

  FlagType(String placeholder, String expected, long min, long max) {
    this.placeholder = placeholder;
    this.expected = expected;
    this.min = min;
    this.max = max;
  }

  boolean isSize() {
    return this == BYTES || this == QUOTA;
  }

  boolean isNumber() {
    return max > 0;
  }
}
