package dev.rowan.cli.status;

import dev.rowan.api.http.LoopbackConsole;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.features.history.inspect.ServedHistory;
import dev.rowan.net.client.LiveSource;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * The {@code console} command, which serves a remote server's console using the user's credentials.
 */
public final class RemoteConsole {
  /** The interval between checks of the server. Each check also renews the user's token. */
  private static final Duration CHECK_PERIOD = Duration.ofSeconds(5);

  private RemoteConsole() {}

  /**
   * Serves the console until the process exits or the thread is interrupted.
   *
   * @param out receives the console's address
   * @throws CommandException if the server can't be used, or the port is already in use
   */
  public static void serve(
      List<LiveSource> servers, int port, Consumer<String> out, Consumer<String> notes)
      throws CommandException {
    try (ServedHistory history = ServedHistory.open(servers)) {
      check(history);
      try (LoopbackConsole console = LoopbackConsole.open(port, history.server()::channel)) {
        notes.accept(
            "open this address for the console of "
                + history.server()
                + ". The address works only once. Ctrl-C stops the console");
        out.accept(console.address() + "\n");
        watch(history, notes);
      } catch (IOException e) {
        throw new CommandException(
            "listening on port " + port + ": " + e.getMessage() + ". Choose another --port", e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Checks that the server is usable. A server that requires authentication is accepted, because
   * the console then shows its login page.
   */
  private static void check(ServedHistory history) throws CommandException {
    try {
      history.requireCurrent();
    } catch (CommandException e) {
      if (!EtcdError.USER_EMPTY.text().equals(Status.fromThrowable(e).getDescription())) {
        throw e;
      }
    }
  }

  /** Polls the server, and reports when it stops responding and when it recovers. */
  private static void watch(ServedHistory history, Consumer<String> notes)
      throws InterruptedException {
    boolean failing = false;
    while (true) {
      Thread.sleep(CHECK_PERIOD);
      try {
        check(history);
        if (failing) {
          notes.accept(history.server() + " is responding again");
        }
        failing = false;
      } catch (CommandException e) {
        if (!failing) {
          notes.accept(e.getMessage() + ". Retrying");
        }
        failing = true;
      }
    }
  }
}
