package dev.rowan.dialects.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MemberFileTest {
  private static final long CLUSTER = 7;

  @TempDir Path directory;
  private Path path;

  @BeforeEach
  void name() {
    path = directory.resolve("rowan.db");
  }

  private static ByteString note(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Test
  void bufferedBatchesAreWrittenWhenTheirRevisionIsNeeded() throws LogException {
    try (MemberFile file = MemberFile.open(path, CLUSTER)) {
      Batches batches = new Batches(file.head());
      LogRow first = batches.put("a", "1");
      Batch one = batches.next(first);
      LogRow second = batches.put("a", "2");
      Batch two = batches.next(second);

      assertThat(file.append(one, note("1"))).isTrue();
      assertThat(file.append(one, note("again"))).isFalse();
      assertThat(file.append(two, note("2"))).isTrue();

      assertThat(file.head()).isEqualTo(batches.head());
      long[] ids = {first.id(), second.id()};
      file.write(first.revision() - 1);
      assertThat(file.log().rows(ids)).containsExactly(null, null);
      file.write(second.revision());
      assertThat(file.log().rows(ids)).containsExactly(first, second);
      assertThat(file.log().head()).isEqualTo(batches.head());
      assertThat(file.note()).isEqualTo(note("2"));
    }
  }

  /**
   * If the lock were released, a command such as {@code rowan show --data-dir} could acquire it and
   * make the member exit.
   */
  @Test
  void fileStaysLockedWhileACopyReplacesIt() throws Exception {
    try (MemberFile file = MemberFile.open(path, CLUSTER);
        ExecutorService member = Executors.newSingleThreadExecutor()) {
      Path real = path.toRealPath();
      Path copy = path.resolveSibling("copy.db");

      Future<?> replacing =
          member.submit(() -> {
            for (int i = 0; i < 20; i++) {
              file.copyTo(copy);
              file.replace(copy);
            }
            return null;
          });

      while (!replacing.isDone()) {
        assertThatThrownBy(() -> FileLock.take(real).close()).hasMessageContaining("is in use");
      }
      replacing.get();
    }
    MemberFile.open(path, CLUSTER).close();
  }

  @Test
  void copyReplacesFileOpenedThroughSymlink() throws Exception {
    MemberFile.open(path, CLUSTER).close();
    Path link = Files.createSymbolicLink(path.resolveSibling("link.db"), path);
    Path copy = path.resolveSibling("copy.db");
    try (MemberFile file = MemberFile.open(link, CLUSTER)) {
      file.note(note("copied"));
      file.copyTo(copy);
      file.note(note("replaced"));

      file.replace(copy);

      assertThat(file.note()).isEqualTo(note("copied"));
      assertThatThrownBy(() -> MemberFile.open(link, CLUSTER)).hasMessageContaining("is in use");
    }
  }

  /**
   * If the row stayed in the buffer, it would be written to the file after its deletion and remain
   * there permanently.
   */
  @Test
  void rowThatWasJustAppendedCanBePruned() throws LogException {
    try (MemberFile file = MemberFile.open(path, CLUSTER)) {
      Batches batches = new Batches(file.head());
      LogRow old = batches.put("a", "1");
      LogRow kept = batches.put("a", "2");
      file.append(batches.next(old, kept), note("1"));

      file.prune(new long[] {old.id()});

      file.write();
      assertThat(file.log().rows(new long[] {old.id(), kept.id()})).containsExactly(null, kept);
    }
  }

  /**
   * The discarded batches are still in the Raft log, and the progress stored in the file shows
   * where to resume.
   */
  @Test
  void closingDiscardsBufferedBatchesAndProgress() throws LogException {
    Batches batches;
    try (MemberFile file = MemberFile.open(path, CLUSTER)) {
      batches = new Batches(file.head());
      file.append(batches.next(batches.put("a", "1")), note("1"));
      file.write();
      file.append(batches.next(batches.put("a", "2")), note("2"));
    }

    try (MemberFile file = MemberFile.open(path, CLUSTER)) {
      assertThat(file.head().position()).isEqualTo(batches.head().position() - 1);
      assertThat(file.note()).isEqualTo(note("1"));
    }
  }
}
