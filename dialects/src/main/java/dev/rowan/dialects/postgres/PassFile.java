package dev.rowan.dialects.postgres;

import dev.rowan.dialects.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * libpq's password file, with lines of {@code host:port:database:user:password}. Each new
 * connection reads it again. Unlike libpq, Rowan accepts a file that others may read: Kubernetes
 * mounts Secrets so. Any thread.
 */
public record PassFile(Path path) {
  /** The endpoint's option for the file. */
  public static final String OPTION = "passfile";

  private static final int BYTES_MAX = 1 << 20;
  private static final int FIELDS = 5;

  /**
   * Finds the password of a login. If no line has the database, a line for another one counts.
   * Rowan also connects to other databases of the server, for example to create its own.
   *
   * @throws IOException if there is none; the message contains nothing of the file's content
   */
  String password(PostgresHost host, String database, String user) throws IOException {
    String name = OPTION + "=" + path;
    String bare = host.isSocket() ? "localhost" : host.name().replaceAll("[\\[\\]]", "");
    List<List<String>> lines =
        TextFile.read(path, name, BYTES_MAX)
            .lines()
            .map(String::stripLeading)
            .filter(line -> !line.startsWith("#"))
            .map(PassFile::fields)
            .filter(line -> line.size() >= FIELDS)
            .filter(line -> matches(line.get(0), host.name()) || line.get(0).equals(bare))
            .filter(line -> matches(line.get(1), host.portOrDefault()))
            .filter(line -> matches(line.get(3), user))
            .toList();
    String login = String.join(":", bare, host.portOrDefault(), database, user);
    return Stream.concat(
            lines.stream().filter(line -> matches(line.get(2), database)), lines.stream())
        .map(line -> line.get(4))
        .findFirst()
        .orElseThrow(() -> new IOException(name + " has no line for " + login));
  }

  private static boolean matches(String field, String value) {
    return field.equals("*") || field.equals(value);
  }

  /** A backslash escapes a colon or a backslash. */
  private static List<String> fields(String line) {
    List<String> fields = new ArrayList<>();
    StringBuilder field = new StringBuilder();
    for (int i = 0; i < line.length(); i++) {
      if (line.charAt(i) == ':') {
        fields.add(field.toString());
        field.setLength(0);
      } else {
        if (line.startsWith("\\:", i) || line.startsWith("\\\\", i)) {
          i++;
        }
        field.append(line.charAt(i));
      }
    }
    fields.add(field.toString());
    return fields;
  }
}
