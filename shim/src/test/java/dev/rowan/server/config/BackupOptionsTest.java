package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.features.backup.bucket.BucketConfig;
import dev.rowan.features.backup.continuous.BackupConfig;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BackupOptionsTest {
  private static BackupConfig parse(Map<String, String> env, String flags) throws UsageException {
    Flags read = Flags.read(Flags.arguments(List.of(flags.split(" ", -1))), env);
    return Objects.requireNonNull(Options.server(read, Map.of(), false).backup());
  }

  @Test
  void backupUrlAloneEnablesBackupWithDefaults() throws UsageException {
    BackupConfig config = parse(Map.of(), "--backup-url=s3://backups//prod/rowan/");

    assertThat(config.archive().bucket())
        .isEqualTo(new BucketConfig.S3("backups", "prod/rowan/", null, null, false, null));
    assertThat(config.interval()).hasSeconds(10);
    assertThat(config.retention()).hasDays(7);
  }

  @Test
  void rowanAndEtcdEnvironmentVariablesBothApply() throws UsageException {
    Map<String, String> env =
        Map.of(
            "ROWAN_BACKUP_URL", "s3://backups\n", "ETCD_BACKUP_S3_ENDPOINT", "http://127.0.0.1:9");

    assertThat(parse(env, "--backup-s3-path-style").archive().bucket())
        .isEqualTo(
            new BucketConfig.S3("backups", "", URI.create("http://127.0.0.1:9"), null, true, null));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--restore-if-empty | needs --backup-url",
        "--backup-url=/var/backups | file:///directory with an absolute path",
        "--backup-url=file://backups | file:///directory with an absolute path",
        "--backup-url=https://s3.example.com/bucket | --backup-s3-endpoint",
        "--backup-url=s3://id:hunter2@bucket | must not contain credentials",
        "--backup-url=s3://b --backup-s3-endpoint=https://id:hunter2@s3 | must not contain credentials",
        "--backup-url=s3://b --backup-s3-endpoint=s3.example.com | is not a URL like",
        "--backup-url=s3://b --backup-s3-ca-file=missing.pem | --backup-s3-ca-file: ",
        "--backup-url=file:///b --backup-s3-kms-key-id=1 | is for s3:// URLs",
        "--backup-url=file:///b --backup-interval=0 | from 100ms to 1h",
        "--backup-url=file:///b --backup-retention=7 | 1h30m or 7d",
        "--backup-url=file:///b --backup-key-file=missing | --backup-key-file: missing cannot be read",
        "--backup-url=file:///b --restore-if-empty --name=a --initial-cluster=a=http://127.0.0.1:2380 | cannot be used in a quorum"
      })
  void invalidFlagsAreRejectedWithoutRevealingSecrets(String flags, String message) {
    assertThatThrownBy(() -> parse(Map.of(), flags))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void backupFlagWithoutBackupUrlProducesWarning() throws UsageException {
    Flags flags = Flags.read(Flags.arguments(List.of("--backup-interval=1s")), Map.of());

    assertThat(Options.server(flags, Map.of(), false).backup()).isNull();
    assertThat(flags.notes()).extracting(Flags.Note::value).contains("--backup-interval");
  }
}
