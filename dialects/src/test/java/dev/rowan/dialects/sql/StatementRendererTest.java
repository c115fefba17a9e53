package dev.rowan.dialects.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StatementRendererTest {
  @Test
  void onlyOutdatedFilesAreRewritten(@TempDir Path classes) throws IOException {
    Path directory = Files.createDirectories(classes.resolve("dev/rowan/dialects/sql"));
    String[] arguments = {classes.toString()};
    StatementRenderer.main(arguments);
    Path same = directory.resolve(Sql.Dialect.SQLITE.file());
    Path outdated = directory.resolve(Sql.Dialect.POSTGRES.file());
    String text = Files.readString(outdated);
    FileTime earlier = FileTime.fromMillis(1_000_000);
    Files.setLastModifiedTime(same, earlier);
    Files.writeString(outdated, "-- outdated");

    StatementRenderer.main(arguments);

    assertThat(Files.getLastModifiedTime(same)).isEqualTo(earlier);
    assertThat(outdated).hasContent(text);
  }
}
