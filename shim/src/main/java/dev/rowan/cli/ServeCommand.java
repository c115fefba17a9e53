package dev.rowan.cli;

import dev.rowan.base.etcd.StartException;
import dev.rowan.base.etcd.Version;
import dev.rowan.features.mirror.source.SourceLostException;
import dev.rowan.features.quorum.MemberFailure;
import dev.rowan.server.Server;
import dev.rowan.server.config.Flags;
import dev.rowan.support.Memory;
import dev.rowan.telemetry.logging.Logging;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a server as the main task of this process. Configures logging, and serves until a signal or
 * a failure stops the server.
 */
final class ServeCommand {
  /** The log message that signals readiness. Test frameworks wait for exactly this text. */
  private static final String READY = "ready to serve client requests";

  /**
   * The shell convention for exit codes: a process killed by a signal exits with this number plus
   * the signal number.
   */
  private static final int SIGNAL_EXIT = 128;

  private static final int SIGINT = 2;

  private ServeCommand() {}

  /** Runs the server until it stops, and returns the exit code. */
  static int serve(Invocation.Serve request, String systemd, PrintStream err) {
    try {
      Logging.configure(request.config().log());
    } catch (StartException e) {
      err.println("rowan: " + e.getMessage());
      return Main.EXIT_FAILURE;
    }
    Logger log = LoggerFactory.getLogger(Main.class);
    for (Flags.Note note : request.notes()) {
      log.atWarn().addKeyValue(note.key(), note.value()).log(note.message());
    }
    CompletableFuture<Void> stop = onSignals();
    try (Server server = Server.start(request.config(), stop, ServeCommand::halt)) {
      log.atInfo()
          .addKeyValue("client-urls", server.clientUrls())
          .addKeyValue("version", Version.rowan())
          .addKeyValue("profile", Memory.isSmallProfile() ? "small" : "default")
          .log(READY);
      Systemd.ready(systemd);
      GcTrigger.start();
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
      return Main.EXIT_FAILURE;
    } catch (RuntimeException | Error e) {
      // The whole process must exit. If only this thread terminated, the process would keep running
      // without serving requests.
      log.atError()
          .addMarker(Logging.FATAL)
          .setCause(e)
          .log("the server cannot go on; the process ends");
      return Main.EXIT_FAILURE;
    } finally {
      Logging.close();
    }
    return 0;
  }

  /** Terminates the process immediately, because it must not continue without a working store. */
  private static void halt(Throwable cause) {
    Logger log = LoggerFactory.getLogger(Server.class);
    if (cause instanceof MemberFailure || cause instanceof SourceLostException) {
      log.atError().addMarker(Logging.FATAL).log(cause.getMessage());
    } else {
      log.atError()
          .addMarker(Logging.FATAL)
          .setCause(cause)
          .log("the store cannot go on; the process ends");
    }
    Runtime.getRuntime().halt(Main.EXIT_FAILURE);
  }

  /**
   * Returns a future that completes on the first signal. A later SIGINT terminates the process
   * immediately. A repeated SIGTERM doesn't, because a supervisor and a wrapper may each send one.
   */
  private static CompletableFuture<Void> onSignals() {
    var stop = new CompletableFuture<Void>();
    Signals.handle(
        List.of("TERM", "INT"),
        number -> {
          if (!stop.complete(null) && number == SIGINT) {
            Runtime.getRuntime().halt(SIGNAL_EXIT + number);
          }
        });
    return stop;
  }
}
