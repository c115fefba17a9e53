package dev.rowan.cli;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.backup.snapshot.ProgressBar;
import dev.rowan.cli.inspect.Inspection;
import dev.rowan.cli.inspect.Inspector;
import dev.rowan.cli.inspect.RemoteConsole;
import dev.rowan.cli.inspect.StandardOutput;
import dev.rowan.cli.inspect.Undelete;
import dev.rowan.pem.LenientCertificates;
import dev.rowan.server.config.UsageException;
import dev.rowan.telemetry.logging.InitialLogging;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;

/** The process. Reads the options, then runs one command or serves until a signal comes. */
public final class Main {

  /** Set by ./rowan where the standard error output is a terminal: Java cannot tell. */
  private static final String TERMINAL = "rowan.terminal";

  /**
   * For how long Java keeps the addresses of a name. A database's failover may change them, and the
   * default is 30 s.
   */
  private static final String ADDRESS_SECONDS = "sun.net.inetaddr.ttl";

  /** The directory of SQLite's unpacked library, which the launchers name. */
  private static final String SQLITE_LIBRARY = "org.sqlite.lib.path";

  /**
   * The directory in which SQLite's driver deletes all files that begin with its name and version. By
   * default that is the temporary directory of all programs.
   */
  private static final String SQLITE_TEMPORARY = "org.sqlite.tmpdir";

  static final int EXIT_FAILURE = 1;
  private static final int EXIT_USAGE = 2;

  private Main() {}

  public static void main(String[] args) {
    InitialLogging.claim();
    LenientCertificates.install();
    System.getProperties().putIfAbsent(ADDRESS_SECONDS, "5");
    String sqlite = System.getProperty(SQLITE_LIBRARY);
    if (sqlite != null) {
      System.getProperties().putIfAbsent(SQLITE_TEMPORARY, sqlite);
    }
    System.exit(run(List.of(args), System.getenv(), System.out, System.err));
  }

  public static int run(
      List<String> args, Map<String, String> env, PrintStream out, PrintStream err) {
    Invocation request;
    try {
      request = CommandLine.parse(args, env, Boolean.getBoolean(TERMINAL));
    } catch (UsageException e) {
      err.println("rowan: " + e.getMessage());
      err.println(CommandLine.helpHint(args));
      return EXIT_USAGE;
    }
    ProgressBar progress = new ProgressBar(err, Boolean.getBoolean(TERMINAL));
    try {
      switch (request) {
        case Invocation.Serve serve -> {
          return Serving.serve(serve, env.getOrDefault(Systemd.SOCKET, ""), err);
        }
        case Invocation.Inspect(Inspection inspection) ->
            Inspector.run(
                inspection,
                text -> print(text, out),
                StandardOutput.isRedirected(),
                note -> err.println("rowan: " + note));
        case Invocation.PutBack(Undelete.Request keys) ->
            Undelete.run(keys, text -> print(text, out), note -> err.println("rowan: " + note));
        case Invocation.ServeConsole console ->
            RemoteConsole.serve(
                console.servers(),
                console.port(),
                text -> print(text, out),
                note -> err.println("rowan: " + note));
        case Invocation.Switch command -> SwitchCommand.run(command, text -> print(text, out));
        case Invocation.Job job -> {
          String result = job.run(progress);
          progress.end();
          print(result, out);
        }
      }
      return 0;
    } catch (CommandException | UncheckedIOException e) {
      progress.end();
      err.println("rowan: " + e.getMessage());
      return EXIT_FAILURE;
    }
  }

  /** Fails if nobody reads the output any more, or the disk is full. */
  private static void print(String text, PrintStream out) {
    out.print(text);
    if (out.checkError()) {
      String error = "the output is not complete: it could not be written";
      throw new UncheckedIOException(error, new IOException(error));
    }
  }
}
