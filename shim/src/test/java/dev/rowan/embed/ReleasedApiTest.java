package dev.rowan.embed;

import static org.assertj.core.api.Assertions.assertThat;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.JApiClass;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks with japicmp that programs written against the released {@code dev.rowan.embed} still
 * compile and link. The released classes are kept in a jar among the test resources.
 */
class ReleasedApiTest {
  private static final Path RELEASED = Path.of("src/test/resources/embed-24aedb0e.jar");
  private static final Path CLASSES = Path.of("target/classes");

  @TempDir Path directory;

  @Test
  void currentApiIsCompatibleWithReleasedOne() throws IOException {
    assertThat(incompatible(jarOf(_ -> true))).isEmpty();
  }

  @Test
  void removalFromApiIsDetected() throws IOException {
    assertThat(incompatible(jarOf(file -> !file.endsWith("RowanExtension.class"))))
        .containsExactly(RowanExtension.class.getName());
  }

  private static List<String> incompatible(Path current) {
    var options = new JarArchiveComparatorOptions();
    return new JarArchiveComparator(options)
            .compare(
                new JApiCmpArchive(RELEASED.toFile(), "released"),
                new JApiCmpArchive(current.toFile(), "current"))
            .stream()
            .filter(type -> !type.isBinaryCompatible() || !type.isSourceCompatible())
            .map(JApiClass::getFullyQualifiedName)
            .toList();
  }

  private Path jarOf(Predicate<Path> included) throws IOException {
    Path jar = directory.resolve("current.jar");
    try (var out = new ZipOutputStream(Files.newOutputStream(jar));
        Stream<Path> files = Files.list(CLASSES.resolve("dev/rowan/embed"))) {
      for (Path file : files.filter(Files::isRegularFile).filter(included).toList()) {
        out.putNextEntry(new ZipEntry(CLASSES.relativize(file).toString()));
        Files.copy(file, out);
      }
    }
    return jar;
  }
}
