package dev.rowan.cli.inspect;

import dev.rowan.api.http.LoopbackConsole;
import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.backup.transfer.LiveSource;
import dev.rowan.base.etcd.EtcdError;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** The command {@code console}: serves a remote server's console with the user's credentials. */
public final class RemoteConsole {
  /** Time between two checks of the server. A check also renews the user's token. */
  private static final Duration CHECK_PERIOD = Duration.ofSeconds(5);

  private RemoteConsole() {}

  /**
   * Serves until the process ends or the thread is interrupted.
   *
   * @param out receives the address
   * @throws CommandException if the server can't be used, or the port is taken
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
                + ". It works once. Ctrl-C stops the console");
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

  /** A server that asks for a user is fine: the page then shows its login. */
  private static void check(ServedHistory history) throws CommandException {
    try {
      history.requireCurrent();
    } catch (CommandException e) {
      if (!EtcdError.USER_EMPTY.text().equals(Status.fromThrowable(e).getDescription())) {
        throw e;
      }
    }
  }

  /** Reports when the server stops answering, and when it is back. */
  private static void watch(ServedHistory history, Consumer<String> notes)
      throws InterruptedException {
    boolean failing = false;
    while (true) {
      Thread.sleep(CHECK_PERIOD);
      try {
        check(history);
        if (failing) {
          notes.accept(history.server() + " answers again");
        }
        failing = false;
      } catch (CommandException e) {
        if (!failing) {
          notes.accept(e.getMessage() + ". Trying again");
        }
        failing = true;
      }
    }
  }
}
