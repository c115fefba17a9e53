package dev.rowan.dialects.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when the WAL is truncated. */
final class SqliteWritesTest {
  private SqliteLog log;
  private Batches batches;
  private Path wal;

  @BeforeEach
  void open(@TempDir Path directory) throws LogException {
    log = SqliteLog.open(directory.resolve("state.db"), true);
    batches = new Batches(log.head());
    wal = directory.resolve("state.db-wal");
    log.idle();
    assertThat(wal).isEmptyFile();
  }

  @AfterEach
  void close() {
    log.close();
  }

  private LogRow put() throws LogException {
    LogRow row = batches.put("a", "1");
    log.append(batches.next(row));
    return row;
  }

  @Test
  void walIsTruncatedOnlyAfterLongIdlePeriod() throws Exception {
    put();
    log.idle();

    assertThat(wal).isNotEmptyFile();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          log.idle();
          return Files.size(wal) == 0;
        });
  }

  /**
   * Counting the WAL could trigger needless defragmentation, because maintenance tools compare the
   * total size with the size in use.
   */
  @Test
  void sizeExcludesWal() throws Exception {
    put();

    assertThat(log.size().bytes()).isEqualTo(log.size().bytesInUse());
  }

  @Test
  void walIsTruncatedOnFirstIdleCallAfterPruning() throws Exception {
    log.prune(new long[] {put().id()});
    put();

    log.idle();

    assertThat(wal).isEmptyFile();
  }
}
