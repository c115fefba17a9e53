package dev.rowan.server.config;

import dev.rowan.dialects.TextFile;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.archive.ArchiveConfig;
import dev.rowan.features.backup.archive.ArchiveKeys;
import dev.rowan.features.backup.bucket.BucketConfig;
import dev.rowan.features.backup.continuous.BackupConfig;
import dev.rowan.pem.PemFiles;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the flags of the continuous backup, for the server and for commands. */
public final class BackupOptions {
  private static final List<Flag> S3_FLAGS =
      List.of(
          Flag.BACKUP_S3_ENDPOINT,
          Flag.BACKUP_S3_CA_FILE,
          Flag.BACKUP_S3_PATH_STYLE,
          Flag.BACKUP_S3_KMS_KEY_ID);

  private static final Pattern S3 = Pattern.compile("([A-Za-z0-9][A-Za-z0-9._-]*)(/.*)?");
  private static final String FILE = "file://";
  private static final Duration INTERVAL_MIN = Duration.ofMillis(100);
  private static final Duration INTERVAL_MAX = Duration.ofHours(1);

  private BackupOptions() {}

  /** Returns whether the operator has explicitly turned off the store's backup. */
  static boolean isOff(Flags flags) {
    return flags.get(Flag.BACKUP_URL).text().strip().equalsIgnoreCase("off");
  }

  /** Returns the backup configuration, or null if {@code --backup-url} is unset or off. */
  static @Nullable BackupConfig read(Flags flags, Endpoint endpoint) throws UsageException {
    FlagValue restore = flags.get(Flag.RESTORE_IF_EMPTY);
    if (!flags.has(Flag.BACKUP_URL) || isOff(flags)) {
      if (restore.bool()) {
        throw restore.error(" needs --backup-url");
      }
      for (Flag flag : Flag.values()) {
        if (flag.group == Flag.Group.BACKUP && flag != Flag.BACKUP_URL && !flags.isNoOp(flag)) {
          flags.note("this flag has no effect without --backup-url", flags.get(flag));
        }
      }
      return null;
    }
    FlagValue interval = flags.get(Flag.BACKUP_INTERVAL);
    if (interval.duration().compareTo(INTERVAL_MIN) < 0
        || interval.duration().compareTo(INTERVAL_MAX) > 0) {
      throw interval.error(" must be from 100ms to 1h");
    }
    FlagValue retention = flags.get(Flag.BACKUP_RETENTION);
    if (retention.duration().isZero()) {
      throw retention.error(" must be above 0, such as 7d");
    }
    return new BackupConfig(
        archive(flags.get(Flag.BACKUP_URL), flags),
        interval.duration(),
        retention.duration(),
        endpoint.spoolDirectory(),
        restore.bool());
  }

  /** Returns whether an argument is a URL rather than a file path. */
  public static boolean isUrl(String argument) {
    return argument.matches("(?is)[a-z][a-z0-9+.-]*://.*");
  }

  /**
   * Reads the URL of an archive, and the flags that specify how to access and decrypt the archive.
   */
  public static ArchiveConfig archive(FlagValue url, Flags flags) throws UsageException {
    return new ArchiveConfig(bucket(url, flags), keys(flags.get(Flag.BACKUP_KEY_FILE)));
  }

  private static BucketConfig bucket(FlagValue url, Flags flags) throws UsageException {
    String text = TextFile.value(url.text()).strip();
    String lower = text.toLowerCase(Locale.ROOT);
    if (lower.startsWith(FILE + "/")) {
      for (Flag flag : S3_FLAGS) {
        if (!flags.isNoOp(flag)) {
          throw flags.get(flag).error(" is for s3:// URLs, and " + url.label() + " is a directory");
        }
      }
      return new BucketConfig.Directory(
          FlagValue.path(url.label(), text.substring(FILE.length())).normalize());
    }
    // The URL may contain a secret, so error messages must not repeat it.
    if (text.contains("@") || text.contains("?")) {
      throw url.error(
          " must not contain credentials or options. Use the AWS environment variables, "
              + "such as AWS_ACCESS_KEY_ID, and the flags --backup-s3-…");
    }
    Matcher parts = S3.matcher(lower.startsWith("s3://") ? text.substring("s3://".length()) : "");
    if (!parts.matches()) {
      throw url.error(
          " must be s3://bucket/prefix, or file:///directory with an absolute path. To "
              + "specify an S3 server, use --backup-s3-endpoint");
    }
    String path = Objects.requireNonNullElse(parts.group(2), "");
    FlagValue kms = flags.get(Flag.BACKUP_S3_KMS_KEY_ID);
    URI endpoint = endpoint(flags.get(Flag.BACKUP_S3_ENDPOINT));
    return new BucketConfig.S3(
        parts.group(1),
        (path + "/").replaceAll("/+", "/").substring(1),
        endpoint,
        caFile(flags.get(Flag.BACKUP_S3_CA_FILE), endpoint),
        flags.get(Flag.BACKUP_S3_PATH_STYLE).bool(),
        kms.isEmpty() ? null : kms.text());
  }

  private static @Nullable URI endpoint(FlagValue value) throws UsageException {
    if (value.isEmpty()) {
      return null;
    }
    if (value.text().contains("@")) {
      throw value.error(
          " must not contain credentials. Use the AWS environment variables, such as "
              + "AWS_ACCESS_KEY_ID");
    }
    try {
      URI url = new URI(TextFile.value(value.text()).strip());
      if (List.of("http", "https").contains(String.valueOf(url.getScheme()))
          && url.getHost() != null) {
        return url;
      }
    } catch (URISyntaxException e) {
      // An invalid URL is rejected below, in the same way as an unsupported scheme.
    }
    throw value.malformed();
  }

  private static @Nullable Path caFile(FlagValue value, @Nullable URI endpoint)
      throws UsageException {
    Path file = value.pathOrNull();
    if (file == null) {
      return null;
    }
    if (endpoint != null && endpoint.getScheme().equals("http")) {
      throw value.error(" needs an https:// URL in --backup-s3-endpoint");
    }
    try {
      var _ = PemFiles.trustManager(file);
      return file;
    } catch (IOException | GeneralSecurityException e) {
      throw value.error(": " + e.getMessage());
    }
  }

  private static ArchiveKeys keys(FlagValue value) throws UsageException {
    try {
      return value.isEmpty() ? ArchiveKeys.NONE : ArchiveKeys.read(value.path());
    } catch (IOException e) {
      throw value.error(": " + e.getMessage());
    }
  }
}
