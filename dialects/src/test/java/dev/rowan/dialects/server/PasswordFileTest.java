package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PasswordFileTest {
  @TempDir Path directory;
  private Path path;
  private PasswordFile file;

  @BeforeEach
  void name() {
    path = directory.resolve("password");
    file = new PasswordFile(path);
  }

  @ParameterizedTest
  @ValueSource(strings = {" s3cret/?", " s3cret/?\n", " s3cret/?\r\n"})
  void trailingLineBreakIsIgnored(String content) throws IOException {
    Files.writeString(path, content);

    assertThat(file.read()).isEqualTo(" s3cret/?");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void byteOrderMarkDeterminesEncoding(Charset encoding) throws IOException {
    Files.write(path, "\uFEFFs3crét\r\n\r\n".getBytes(encoding));

    assertThat(file.read()).isEqualTo("s3crét");
  }

  @Test
  void eachReadReturnsCurrentContent() throws IOException {
    Files.writeString(path, "old\n");
    assertThat(file.read()).isEqualTo("old");

    Files.writeString(path, "new\n");

    assertThat(file.read()).isEqualTo("new");
  }

  @Test
  void errorMentionsMissingFile() {
    assertThatThrownBy(file::read)
        .isInstanceOf(IOException.class)
        .hasMessage("password_file=" + path + " cannot be read: no such file or directory");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "\r\n"})
  void emptyFileIsRejected(String content) throws IOException {
    Files.writeString(path, content);

    assertThatThrownBy(file::read).hasMessage("password_file=" + path + " is empty");
  }

  @Test
  void invalidContentIsRejectedWithoutBeingRevealed() throws IOException {
    Files.write(path, new byte[] {'s', '3', (byte) 0xff});
    assertThatThrownBy(file::read).hasMessage("password_file=" + path + " is not valid UTF-8 text");

    Files.writeString(path, "s3".repeat(40_000));
    assertThatThrownBy(file::read)
        .hasMessage("password_file=" + path + " is larger than 65536 bytes");
  }
}
