package dev.rowan.cli;

import dev.rowan.base.etcd.StartException;
import dev.rowan.base.etcd.Version;
import dev.rowan.follow.source.SourceLost;
import dev.rowan.quorum.MemberFailure;
import dev.rowan.server.Server;
import dev.rowan.server.config.Flags;
import dev.rowan.store.host.MemoryBudget;
import dev.rowan.telemetry.logging.Logging;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a server as this process: with its own log, until a signal or a failure ends it. */
final class Serving {
  /** Test frameworks wait for exactly this line. */
  private static final String READY = "ready to serve client requests";

  /** What a shell adds to the number of the signal that ended a process. */
  private static final int SIGNAL_EXIT = 128;

  private Serving() {}

  /** Serves, and returns the exit code. */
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
    try (Server server = Server.start(request.config(), stop, Serving::halt)) {
      log.atInfo()
          .addKeyValue("client-urls", server.clientUrls())
          .addKeyValue("version", Version.rowan())
          .addKeyValue("profile", MemoryBudget.isSmallProfile() ? "small" : "default")
          .log(READY);
      Systemd.ready(systemd);
      CollectionTrigger.start();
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
      // Ending this thread alone would leave a process that runs but serves nobody.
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

  /** Ends the process at once: it must not go on without a working store. */
  private static void halt(Throwable cause) {
    Logger log = LoggerFactory.getLogger(Server.class);
    if (cause instanceof MemberFailure || cause instanceof SourceLost) {
      log.atError().addMarker(Logging.FATAL).log(cause.getMessage());
    } else {
      log.atError()
          .addMarker(Logging.FATAL)
          .setCause(cause)
          .log("the store cannot go on; the process ends");
    }
    Runtime.getRuntime().halt(Main.EXIT_FAILURE);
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
