package dev.rowan.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileErrorsTest {
  @TempDir Path directory;

  @Test
  void missingFileIsDescribedByItsPathAndTheReason() {
    Path missing = directory.resolve("missing");

    assertThat(FileErrors.describe(catchIOException(() -> Files.readString(missing))))
        .isEqualTo(missing + ": no such file or directory");
  }

  @Test
  void fileInPlaceOfDirectoryIsNamed() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));

    assertThat(FileErrors.describe(catchIOException(() -> Files.createDirectories(file))))
        .isEqualTo(file + ": a file with this name already exists");
  }

  @Test
  void errorWithoutPathKeepsTheOperatingSystemsReason() {
    assertThat(FileErrors.describe(catchIOException(() -> Files.readString(directory))))
        .isEqualTo("Is a directory");
  }
}
