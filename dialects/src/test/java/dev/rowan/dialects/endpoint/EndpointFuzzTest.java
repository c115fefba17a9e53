package dev.rowan.dialects.endpoint;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.fuzz.FuzzContract;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Fuzzes database URLs. */
class EndpointFuzzTest extends FuzzContract {
  private static final Path DATA = Path.of("data");
  private static final String SECRET = "hunter2";

  /**
   * Matches a URL with the password in its usual position. Elsewhere, the parser may mistake the
   * password for a name and quote it in an error.
   */
  private static final Pattern PASSWORD =
      Pattern.compile(
          "\\s*(postgres|mysql)://(u:"
              + SECRET
              + "@[^@]*|[^@?]*\\?password="
              + SECRET
              + "(&[^@]*)?)",
          Pattern.DOTALL);

  @Override
  protected List<byte[]> samples() {
    return texts(
        "sqlite:///var/lib/a%20b.db?_journal=WAL&cache=shared",
        "postgres://u:hunter2@h1:5432,h2/db?sslmode=verify-full&application_name=me",
        "postgres://h/db?password=hunter2&user=u&host=h1,h2&port=1,2&connect_timeout=7",
        "jdbc:postgresql://[::1]:5433/db?prepareThreshold=0&target_session_attrs=any",
        "mysql://u:hunter2@tcp(h:3306)/db?parseTime=true&timeout=5s",
        "mysql://u:hunter2@h1:3307,h2/db?ssl-mode=VERIFY_IDENTITY&readTimeout=500ms",
        "mysql://h/db?password=hunter2&user=u&allowPublicKeyRetrieval=true");
  }

  @Override
  protected List<String> tokens() {
    return List.of(
        "://",
        "@",
        ":",
        "/",
        "?",
        "&",
        "=",
        "%",
        "%40",
        "%00",
        ",",
        "(",
        ")",
        "[",
        "]",
        "#",
        " ",
        "tcp(",
        "unix(",
        "sslmode=",
        "sslrootcert=none",
        "sslcert=none",
        "sslkey=none",
        "host=",
        "port=",
        "tls=",
        "connect_timeout=",
        "timeout=99999999999999999999s",
        "options=",
        "é");
  }

  @Override
  protected void read(byte[] input) {
    String url = new String(input, StandardCharsets.UTF_8);
    String output;
    try {
      Endpoint endpoint = Endpoint.parse(url, DATA);
      assertThat(Endpoint.parse(url, DATA)).isEqualTo(endpoint);
      output = endpoint.toString();
    } catch (IllegalArgumentException e) {
      assertThat(e.getMessage()).isNotBlank();
      output = e.toString();
    }
    boolean once = url.indexOf(SECRET) == url.lastIndexOf(SECRET);
    if (once && PASSWORD.matcher(url).matches()) {
      assertThat(output).doesNotContain(SECRET);
    }
  }
}
