package dev.rowan.fuzz;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;

/** Fuzzes parsers that read files. */
public abstract class FileFuzzContract extends FuzzContract {
  /** A temporary file for the input, which is deleted after the test. */
  protected final Path file = createTempFile();

  private static Path createTempFile() {
    try {
      return Files.createTempFile("fuzz", ".input");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @AfterEach
  void delete() throws IOException {
    Files.delete(file);
  }
}
