package dev.rowan.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.cli.Main;
import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.harness.Exec;
import dev.rowan.harness.MariaDbServer;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs Rowan's servers and commands in this JVM. Methods that start a server wait until it is
 * ready.
 */
public final class Embedded implements Server.Running {
  private final String[] arguments;
  private EmbeddedRowan rowan;

  private Embedded(List<String> arguments) {
    this.arguments = arguments.toArray(String[]::new);
    this.rowan = EmbeddedRowan.start(this.arguments);
  }

  /** Starts a server on a new SQLite file. */
  public static Server overSqlite(String... flags) {
    Path directory = Server.newDirectory("embedded");
    return start(directory, "sqlite://" + directory.resolve("rowan.db"), flags);
  }

  /** Starts a server on a new PostgreSQL database. */
  public static Server overPostgres(String... flags) {
    return over(PostgresServer.shared().newDatabase(), flags);
  }

  /** Starts a server on a new MariaDB database. */
  public static Server overMariaDb(String... flags) {
    return over(MariaDbServer.shared().newDatabase(), flags);
  }

  /** Starts a server on a database that may already contain data. */
  public static Server over(String endpoint, String... flags) {
    return start(Server.newDirectory("embedded"), endpoint, flags);
  }

  /** Starts a new quorum. */
  public static List<Server> quorum(int count, String... flags) {
    return Members.start(
        count,
        (name, peerPort, cluster) ->
            overSqlite(
                Stream.concat(Members.flags(name, peerPort, cluster).stream(), Stream.of(flags))
                    .toArray(String[]::new)));
  }

  private static Server start(Path directory, String endpoint, String... flags) {
    int port = Ports.free();
    Embedded running = new Embedded(Rowan.arguments(directory, port, endpoint, flags));
    return new Server("embedded", running, port, directory, List.of());
  }

  /** Runs a subcommand, such as {@code rowan copy}, to completion. */
  public static Exec command(List<String> arguments) {
    var output = new ByteArrayOutputStream();
    var printed = new PrintStream(output, true, UTF_8);
    int status = Main.run(arguments, Map.of(), printed, printed);
    return new Exec(status, output.toString(UTF_8));
  }

  /** Runs a command that must succeed, and returns its output. */
  public static String output(String... arguments) {
    return runExpectingStatus(0, arguments);
  }

  /** Runs a command that must fail, and returns its output. */
  public static String failure(String... arguments) {
    return runExpectingStatus(1, arguments);
  }

  private static String runExpectingStatus(int status, String... arguments) {
    Exec result = command(List.of(arguments));
    assertThat(result.status()).as(result.output()).isEqualTo(status);
    return result.output();
  }

  @Override
  public void stop() {
    rowan.close();
  }

  @Override
  public void startAgain() {
    rowan = EmbeddedRowan.start(arguments);
  }
}
