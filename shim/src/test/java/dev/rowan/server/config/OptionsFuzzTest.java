package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.cli.CommandLine;
import dev.rowan.fuzz.FuzzContract;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Fuzzes option parsing. Each input is parsed both as a configuration file and as a command line
 * with one argument per line.
 */
class OptionsFuzzTest extends FuzzContract {
  private static final String SECRET = "hunter2";
  private static final String ENDPOINT = "endpoint: postgres://u:" + SECRET + "@h/db\n";

  private final Path file;

  OptionsFuzzTest() throws IOException {
    file = Files.createTempFile("fuzz", ".yaml");
  }

  @AfterEach
  void delete() throws IOException {
    Files.delete(file);
  }

  @Test
  void invalidConfigFilePathIsRejected() {
    assertThat(rejection(List.of("--config-file=a\0b"))).contains("--config-file", "is not a path");
  }

  @Override
  protected List<byte[]> samples() {
    return texts(
        ENDPOINT + "name: a\nheartbeat-interval: 100\nlisten-client-urls: http://h:2379\n",
        """
        name: &n "é"
        data-dir: *n
        client-transport-security:
          cert-file: c.pem
          client-cert-auth: true
        listen-client-urls: [http://127.0.0.1:2379, "http://[::1]:2379"]
        warning-apply-duration: 100000000
        """,
        "--endpoint=postgres://u:hunter2@h/db\n--auto-compaction-retention\n1h30m\n-name=a",
        "restore\nsnapshot.db\n--data-dir\nd\n--skip-hash-check",
        "kine\n--endpoint\nmysql://u:hunter2@tcp(h)/db\n--listen-address=0.0.0.0:2379",
        "copy\n--from\nsqlite://a.db\n--to=postgres://u:hunter2@h/db");
  }

  @Override
  protected List<String> tokens() {
    return List.of(
        "\n",
        ": ",
        "- ",
        "&a ",
        "*a",
        "[*a]",
        "<<: ",
        "? ",
        "!!",
        "!!binary ",
        "!!int ",
        "|",
        ">",
        "{",
        "}",
        "[",
        "]",
        "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[",
        "\"",
        "'",
        "#",
        "%YAML 9",
        "---",
        "--",
        "=",
        "\t",
        "\0",
        "quota-backend-bytes",
        "log-level",
        "initial-cluster",
        "1e999",
        "99999999999999999999",
        "-1",
        ".inf",
        "~",
        "peer-transport-security:\n  ");
  }

  @Override
  protected void read(byte[] input) throws IOException {
    Files.write(file, input);
    String text = new String(input, StandardCharsets.UTF_8);
    String rejection = rejection(List.of("--config-file=" + file));
    // Skip the check if the endpoint's password also appears later in the file. That occurrence is
    // part of another option, which an error may legitimately quote.
    if (text.startsWith(ENDPOINT) && text.indexOf(SECRET, ENDPOINT.length()) < 0) {
      assertThat(rejection).doesNotContain(SECRET);
    }
    var _ = rejection(text.lines().toList());
  }

  /**
   * Returns the error message for a command line, or an empty string if the command line is valid.
   */
  private static String rejection(List<String> args) {
    try {
      assertThat(CommandLine.parse(args, Map.of(), false)).isNotNull();
      return "";
    } catch (UsageException e) {
      assertThat(e.getMessage()).isNotBlank();
      return String.valueOf(e.getMessage());
    }
  }
}
