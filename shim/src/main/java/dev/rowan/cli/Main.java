package dev.rowan.cli;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.ProgressBar;
import dev.rowan.cli.status.RemoteConsole;
import dev.rowan.cli.status.StatusCommand;
import dev.rowan.features.backup.prefix.PrefixSync;
import dev.rowan.features.history.inspect.Inspection;
import dev.rowan.features.history.inspect.Inspector;
import dev.rowan.features.history.inspect.StandardOutput;
import dev.rowan.features.history.inspect.Undelete;
import dev.rowan.pem.LenientCertificates;
import dev.rowan.server.config.UsageException;
import dev.rowan.telemetry.logging.InitialLogging;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;

/**
 * The entry point of the process. Parses the options, and then either runs a single command or
 * serves until a signal arrives.
 */
public final class Main {

  /**
   * The property that ./rowan sets if standard error is a terminal, because Java cannot detect
   * this.
   */
  private static final String TERMINAL = "rowan.terminal";

  /**
   * The property that controls how long Java caches DNS lookups. The default of 30 s is lowered
   * because a database failover may change the addresses.
   */
  private static final String DNS_CACHE_TTL = "sun.net.inetaddr.ttl";

  /**
   * The system property that the launchers set to the directory of SQLite's unpacked native
   * library.
   */
  private static final String SQLITE_LIBRARY = "org.sqlite.lib.path";

  /**
   * The property that sets the SQLite driver's temporary directory, which defaults to the system's.
   * In that directory, the driver deletes every file whose name starts with the driver's name and
   * version.
   */
  private static final String SQLITE_TEMPORARY = "org.sqlite.tmpdir";

  static final int EXIT_FAILURE = 1;
  private static final int EXIT_USAGE = 2;

  private Main() {}

  public static void main(String[] args) {
    InitialLogging.claim();
    LenientCertificates.install();
    System.getProperties().putIfAbsent(DNS_CACHE_TTL, "5");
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
          return ServeCommand.serve(serve, env.getOrDefault(Systemd.SOCKET, ""), err);
        }
        case Invocation.ShowStatus(StatusCommand.Request status) -> {
          return StatusCommand.run(status, text -> print(text, out)) ? 0 : EXIT_FAILURE;
        }
        case Invocation.Inspect(Inspection inspection) ->
            Inspector.run(
                inspection,
                text -> print(text, out),
                StandardOutput.isRedirected(),
                note -> err.println("rowan: " + note));
        case Invocation.UndeleteJob(Undelete.Request keys) ->
            Undelete.run(keys, text -> print(text, out), note -> err.println("rowan: " + note));
        case Invocation.Sync(PrefixSync.Request sync) ->
            PrefixSync.run(
                sync,
                text -> {
                  progress.end();
                  print(text, out);
                },
                progress);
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

  /** Prints the text. Throws an exception if the output pipe is closed or the disk is full. */
  private static void print(String text, PrintStream out) {
    out.print(text);
    if (out.checkError()) {
      String error = "the output is incomplete because it could not be written";
      throw new UncheckedIOException(error, new IOException(error));
    }
  }
}
