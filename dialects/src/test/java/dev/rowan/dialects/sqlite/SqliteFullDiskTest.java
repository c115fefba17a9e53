package dev.rowan.dialects.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.ScanContract;
import dev.rowan.dialects.ScannedLog;
import dev.rowan.harness.DebianPackages;
import dev.rowan.harness.Exec;
import dev.rowan.harness.RequiredPrograms;
import dev.rowan.harness.SmallDisk;
import dev.rowan.harness.Suite;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Tests the log on a 4 MB file system. Requires root. */
@Suite.Ci
final class SqliteFullDiskTest {
  @AutoClose private final SmallDisk disk = SmallDisk.mount(4);
  private final Path directory = disk.directory();

  /** Calls {@code idle} until the WAL is empty, because a single call may not be enough. */
  private void emptyWal(RevisionLog log) {
    await()
        .until(() -> {
          log.idle();
          return Files.size(directory.resolve("state.db-wal")) == 0;
        });
  }

  @Test
  void appendFailsOnFullDiskAndSucceedsOnceSpaceIsFreed() throws Exception {
    assertAppendFailsUntilSpaceIsFreed(directory, 3 << 20);
  }

  private static void assertAppendFailsUntilSpaceIsFreed(Path directory, int ballastBytes)
      throws Exception {
    try (RevisionLog log = SqliteLog.open(directory.resolve("state.db"), true)) {
      Batches batches = new Batches(log.head());
      Path ballast = Files.write(directory.resolve("ballast"), new byte[ballastBytes]);
      ByteString value = ByteString.copyFrom(new byte[1 << 20]);
      LogRow row = batches.put(ByteString.copyFromUtf8("a"), value);
      Batch batch = batches.next(row);

      for (int i = 0; i < 3; i++) {
        assertThatThrownBy(() -> log.append(batch)).isInstanceOf(LogException.Full.class);
        assertThat(log.head().revision()).isEqualTo(1);
      }

      Files.delete(ballast);
      log.append(batch);
      assertThat(log.rows(new long[] {row.id()})).containsExactly(row);
    }
  }

  /** Pruning frees space, so a full disk must not prevent it from deleting rows. */
  @Test
  void rowsArePrunedEvenIfDiskIsTooFullToMoveThemToHistory() throws Exception {
    try (RevisionLog log = SqliteLog.open(directory.resolve("state.db"), true)) {
      Batches batches = new Batches(log.head());
      ByteString value = ByteString.copyFrom(new byte[1 << 20]);
      LogRow row = batches.put(ByteString.copyFromUtf8("a"), value);
      log.append(batches.next(row, batches.put("a", "2")));
      log.append(batches.compact(3));
      History history = log.keepHistory(List.of());
      emptyWal(log);
      long used = Files.size(directory.resolve("state.db"));
      Files.write(directory.resolve("ballast"), new byte[(int) ((7 << 19) - used)]);

      history.move(new long[] {row.id()}, new long[] {3});

      assertThat(log.rows(new long[] {row.id()})).containsExactly((LogRow) null);
      assertThat(history.rows(new long[] {row.id()})).containsExactly((LogRow) null);
      assertThat(history.state()).isEqualTo(new History.State(3, 0, List.of()));
    }
  }

  @Test
  void expiringHistoryRowsFreesSpaceForWrites() throws Exception {
    try (RevisionLog log = SqliteLog.open(directory.resolve("state.db"), true)) {
      Batches batches = new Batches(log.head());
      ByteString value = ByteString.copyFrom(new byte[1 << 18]);
      History history = log.keepHistory(List.of());
      for (int i = 0; i < 8; i++) {
        LogRow row = batches.put(ByteString.copyFromUtf8("a"), value);
        log.append(batches.next(row));
        history.move(new long[] {row.id()}, new long[] {row.revision() + 1});
        emptyWal(log);
      }
      long used = Files.size(directory.resolve("state.db"));
      Files.write(directory.resolve("ballast"), new byte[(int) ((31 << 17) - used)]);
      Batch batch = batches.next(batches.put(ByteString.copyFromUtf8("a"), value));
      assertThatThrownBy(() -> log.append(batch)).isInstanceOf(LogException.Full.class);

      while (history.expire(10, 1_000) > 0) {}

      emptyWal(log);
      log.append(batch);
      assertThat(log.head()).isEqualTo(batches.head());
    }
  }

  /** Uses Btrfs, because its quotas also apply to root. */
  @Test
  void exceededFileSystemQuotaIsReportedAsFullDisk(@TempDir Path other) throws Exception {
    Path image = other.resolve("disk");
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(128 << 20);
    }
    Path mounted = Files.createDirectory(other.resolve("mounted"));
    btrfs("/sbin/mkfs.btrfs", image.toString());
    Exec mount = Exec.run("mount", "-o", "loop", image.toString(), mounted.toString());
    // Check for Btrfs support after the mount attempt, because mounting loads the kernel module.
    assumeTrue(
        Files.readString(Path.of("/proc/filesystems")).contains("btrfs"), "the kernel lacks Btrfs");
    if (mount.failed()) {
      throw RequiredPrograms.missing("Btrfs cannot be mounted on a loop device: " + mount.output());
    }
    try {
      btrfs("/bin/btrfs", "quota", "enable", mounted.toString());
      btrfs("/bin/btrfs", "qgroup", "limit", "8M", mounted.toString());

      assertAppendFailsUntilSpaceIsFreed(mounted, 15 << 19);
    } finally {
      Exec.output("umount", mounted.toString());
    }
  }

  private static void btrfs(String program, String... arguments) {
    List<String> command = new ArrayList<>(DebianPackages.program("btrfs-progs", program));
    command.addAll(List.of(arguments));
    Exec.output(new ProcessBuilder(command));
  }

  @Test
  void defragmentOnFullDiskFailsAndChangesNothing() throws Exception {
    try (RevisionLog log = SqliteLog.open(directory.resolve("state.db"), true)) {
      Batches batches = new Batches(log.head());
      ByteString value = ByteString.copyFrom(new byte[1 << 10]);
      List<LogRow> rows = new ArrayList<>();
      for (int i = 0; i < 1_000; i++) {
        rows.add(batches.put(ByteString.copyFromUtf8("key" + i), value));
      }
      log.append(batches.next(rows));
      emptyWal(log);
      Path ballast = Files.write(directory.resolve("ballast"), new byte[5 << 19]);

      for (int i = 0; i < 3; i++) {
        assertThatThrownBy(() -> ScanContract.defragment(log))
            .isInstanceOf(LogException.Full.class);
        assertThat(ScannedLog.from(log).rows()).isEqualTo(rows);
      }

      Files.delete(ballast);
      ScanContract.defragment(log);
      LogRow next = batches.put("b", "1");
      log.append(batches.next(next));
      rows.add(next);
      assertThat(ScannedLog.from(log).rows()).isEqualTo(rows);
    }
  }

  @Test
  void writeErrorOnAReadOnlyFileSystemIsNotReportedAsAFullDisk() {
    Exec.output("mount", "-o", "remount,ro", directory.toString());
    var error = new SQLiteException("disk I/O error", SQLiteErrorCode.SQLITE_IOERR_WRITE);

    assertThat(SqliteErrors.translate(error, "appending", directory.resolve("quota.db")))
        .isInstanceOf(LogException.Unavailable.class)
        .hasMessageContaining("Read-only file system");
  }
}
