package dev.rowan.cli;

import dev.rowan.backup.snapshot.Export;
import dev.rowan.backup.snapshot.ProgressBar;
import dev.rowan.backup.snapshot.Restore;
import dev.rowan.backup.snapshot.RestoreReport;
import dev.rowan.backup.snapshot.SnapshotException;
import dev.rowan.backup.transfer.Copy;
import dev.rowan.backup.transfer.KineImport;
import dev.rowan.backup.transfer.LiveImport;
import dev.rowan.base.etcd.StartException;
import dev.rowan.base.etcd.Version;
import dev.rowan.cli.inspect.Inspector;
import dev.rowan.cli.inspect.StandardOutput;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.quorum.SeededMember;
import dev.rowan.quorum.StoppedStore;
import dev.rowan.server.Server;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.UsageException;
import dev.rowan.telemetry.logging.Logging;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The process. Reads the options, then runs one command or serves until a signal comes. */
public final class Main {
  /** Test frameworks wait for exactly this line. */
  private static final String READY = "ready to serve client requests";

  /** Set by ./rowan where the standard error output is a terminal: Java cannot tell. */
  private static final String TERMINAL = "rowan.terminal";

  /**
   * For how long Java keeps the addresses of a name. A database's failover may change them, and the
   * default is 30 s.
   */
  private static final String ADDRESS_SECONDS = "sun.net.inetaddr.ttl";

  /** The folder of SQLite's unpacked library, which the launchers name. */
  private static final String SQLITE_LIBRARY = "org.sqlite.lib.path";

  /**
   * The folder in which SQLite's driver deletes all files that begin with its name and version. By
   * default that is the temporary folder of all programs.
   */
  private static final String SQLITE_TEMPORARY = "org.sqlite.tmpdir";

  private static final int EXIT_FAILURE = 1;
  private static final int EXIT_USAGE = 2;

  /** What a shell adds to the number of the signal that ended a process. */
  private static final int SIGNAL_EXIT = 128;

  private Main() {}

  public static void main(String[] args) {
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
      err.println(CommandLine.helpCommand(args) + " lists the flags");
      return EXIT_USAGE;
    }
    if (request instanceof Invocation.Serve serve) {
      return serve(serve, env.getOrDefault(Systemd.SOCKET, ""), err);
    }
    ProgressBar progress = new ProgressBar(err, Boolean.getBoolean(TERMINAL));
    try {
      if (request instanceof Invocation.Inspect inspect) {
        Inspector.run(
            inspect.inspection(),
            text -> print(text, out),
            StandardOutput.isRedirected(),
            note -> err.println("rowan: " + note));
      } else {
        print(done(request, progress), out);
      }
      return 0;
    } catch (SnapshotException | UncheckedIOException e) {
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

  /** Runs a command and returns what it prints. */
  private static String done(Invocation request, ProgressBar progress) throws SnapshotException {
    String text =
        switch (request) {
          case Invocation.Restore restore -> restore(restore, progress).text("restored");
          case Invocation.Copy copy ->
              Copy.copy(copy.from(), copy.to(), copy.at(), progress).text("copied")
                  + memberNote(copy.from(), copy.at());
          case Invocation.LiveImport live ->
              LiveImport.read(live.from(), live.to(), progress).text();
          case Invocation.KineImport kine ->
              KineImport.read(kine.from(), kine.to(), progress).text("imported");
          case Invocation.Export export -> exported(export, progress);
          case Invocation.Print print -> print.text();
          case Invocation.Inspect _, Invocation.Serve _ ->
              throw new IllegalStateException("it prints by itself");
        };
    progress.end();
    return text;
  }

  private static String exported(Invocation.Export export, ProgressBar progress)
      throws SnapshotException {
    long bytes = Export.write(export.from(), export.file(), export.at(), progress);
    return "exported to "
        + export.file()
        + ": "
        + bytes
        + " bytes\n"
        + memberNote(export.from(), export.at());
  }

  private static String memberNote(Endpoint from, @Nullable Moment at) {
    return at == null && StoppedStore.isMember(from)
        ? "This is one member's copy, with all of its log. Writes that this member had not"
            + " received are missing.\n"
        : "";
  }

  private static RestoreReport restore(Invocation.Restore request, ProgressBar progress)
      throws SnapshotException {
    SeededMember member = request.member();
    return member == null
        ? Restore.restore(request.from(), request.endpoint(), progress)
        : Restore.restore(request.from(), member, progress);
  }

  private static int serve(Invocation.Serve request, String systemd, PrintStream err) {
    try {
      Logging.configure(request.config().log());
    } catch (StartException e) {
      err.println("rowan: " + e.getMessage());
      return EXIT_FAILURE;
    }
    Logger log = LoggerFactory.getLogger(Main.class);
    for (Flags.Note note : request.notes()) {
      log.atWarn().addKeyValue(note.key(), note.value()).log(note.message());
    }
    CompletableFuture<Void> stop = onSignals();
    try (Server server = Server.start(request.config(), stop)) {
      log.atInfo()
          .addKeyValue("client-urls", server.clientUrls())
          .addKeyValue("version", Version.rowan())
          .log(READY);
      Systemd.ready(systemd);
      CompletableFuture.anyOf(stop, server.removed()).join();
      log.info("stopping");
    } catch (StartException e) {
      if (stop.isDone()) {
        log.atInfo().addKeyValue("reason", e.getMessage()).log("stopping");
        return 0;
      }
      log.atError()
          .addMarker(Logging.FATAL)
          .setCause(log.isDebugEnabled() ? e : null)
          .log(e.getMessage());
      return EXIT_FAILURE;
    } catch (RuntimeException | Error e) {
      // Ending this thread alone would leave a process that runs but serves nobody.
      log.atError()
          .addMarker(Logging.FATAL)
          .setCause(e)
          .log("the server cannot go on; the process ends");
      return EXIT_FAILURE;
    } finally {
      Logging.close();
    }
    return 0;
  }

  /** The first signal completes the future, the second ends the process at once. */
  private static CompletableFuture<Void> onSignals() {
    var stop = new CompletableFuture<Void>();
    Signals.handle(
        List.of("TERM", "INT"),
        number -> {
          if (!stop.complete(null)) {
            Runtime.getRuntime().halt(SIGNAL_EXIT + number);
          }
        });
    return stop;
  }
}
