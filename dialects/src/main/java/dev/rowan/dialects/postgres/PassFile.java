package dev.rowan.dialects.postgres;

import dev.rowan.dialects.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * libpq's password file, whose lines have the form {@code host:port:database:user:password}. The
 * file is reread for each new connection. Unlike libpq, Rowan accepts a file that other users can
 * read, because that is how Kubernetes mounts Secrets. Thread safe.
 */
public record PassFile(Path path) {
  /** The connection parameter that specifies the file. */
  public static final String OPTION = "passfile";

  private static final int BYTES_MAX = 1 << 20;
  private static final int FIELDS = 5;

  /**
   * Finds the password for a host, database and user. If no line matches the database, falls back
   * to a line for another database. This is needed because Rowan also connects to other databases,
   * for example to run CREATE DATABASE.
   *
   * @throws IOException if no line matches; the message never includes the file's content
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

  /** Splits a line at colons. A backslash escapes a colon or another backslash. */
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
