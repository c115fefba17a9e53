package dev.rowan.pem;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.fuzz.FileFuzzContract;
import dev.rowan.fuzz.PemSamples;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;

/** Fuzzes the parsing of PEM key and certificate files. */
class PemFuzzTest extends FileFuzzContract {
  /**
   * An error message must not quote a line of key material that has this many characters or more.
   */
  private static final int MIN_SECRET_LENGTH = 16;

  @Override
  protected List<byte[]> samples() throws Exception {
    return PemSamples.all();
  }

  @Override
  protected List<String> tokens() {
    return PemSamples.TOKENS;
  }

  private interface Reading {
    Object read(Path file) throws IOException, GeneralSecurityException;
  }

  @Override
  protected void read(byte[] input) throws IOException {
    Files.write(file, input);
    String text = new String(input, StandardCharsets.ISO_8859_1);
    read(PemKey::read, text);
    read(PemFiles::certificates, text);
  }

  private void read(Reading reading, String text) {
    try {
      assertThat(reading.read(file)).isNotNull();
    } catch (IOException | GeneralSecurityException e) {
      String message = String.valueOf(e.getMessage());
      assertThat(message).contains(file.toString());
      text.lines()
          .filter(line -> line.length() >= MIN_SECRET_LENGTH && !line.startsWith("-----"))
          .forEach(line -> assertThat(message).doesNotContain(line));
    }
  }
}
