package dev.rowan.features.backup.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Export;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.features.backup.snapshot.RestoreSource;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExportTest {
  @TempDir Path directory;

  private Endpoint endpoint(String name) {
    return new Endpoint.Sqlite(directory.resolve(name));
  }

  @Test
  void exportedSnapshotRestoresToIdenticalStore() throws Exception {
    Endpoint from = endpoint("from.db");
    try (DatabaseLog log = from.open(false);
        BulkLoad bulkLoad = log.beginBulkLoad()) {
      bulkLoad.add(
          List.of(CopyTest.put(2, 0, "a", "1", 0), CopyTest.put(3, 0, "b", "2", 0)), List.of());
      var _ = bulkLoad.finish(3, -1, 0);
    }
    Path file = directory.resolve("snapshot.db");

    long bytes = Export.write(from, file, null, (done, all) -> {}).bytes();

    assertThat(bytes).isEqualTo(Files.size(file));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(directory.toFile().list())
        .noneMatch(name -> name.startsWith("rowan-export"))
        .hasSizeLessThan(6);
    RestoreReport report =
        Restore.restore(new RestoreSource(file, false, 0), endpoint("to.db"), Progress.IGNORED);
    assertThat(report.rows()).isEqualTo(2);
    assertThat(CopyTest.content(endpoint("to.db"))).isEqualTo(CopyTest.content(from));
  }

  @Test
  void exportRefusesToOverwriteExistingFileOrSymlink() throws Exception {
    Path file = Files.writeString(directory.resolve("snapshot.db"), "mine");
    try (DatabaseLog log = endpoint("from.db").open(false)) {
      assertThat(log.head().revision()).isEqualTo(1);
    }

    assertThatThrownBy(() -> Export.write(endpoint("from.db"), file, null, (done, all) -> {}))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("already exists");
    assertThat(Files.readString(file)).isEqualTo("mine");

    Path link =
        Files.createSymbolicLink(directory.resolve("link.db"), directory.resolve("missing"));
    assertThatThrownBy(() -> Export.write(endpoint("from.db"), link, null, (done, all) -> {}))
        .hasMessageContaining("already exists");
    assertThat(link).isSymbolicLink();
    assertThat(directory.resolve("missing")).doesNotExist();
  }

  @Test
  void exportOfMissingStoreFailsWithoutCreatingFile() {
    Path file = directory.resolve("snapshot.db");

    assertThatThrownBy(() -> Export.write(endpoint("from.db"), file, null, (done, all) -> {}))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("the file is missing or empty");
    assertThat(Files.exists(file)).isFalse();
  }
}
