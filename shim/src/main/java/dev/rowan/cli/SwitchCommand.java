package dev.rowan.cli;

import dev.rowan.base.command.CommandException;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.proto.rowanpb.TakeoverGrpc;
import io.grpc.StatusRuntimeException;
import java.util.function.Consumer;

/**
 * Implements {@code rowan switch}. It asks a server to perform the switch, and prints each step
 * that the server reports.
 */
final class SwitchCommand {
  private SwitchCommand() {}

  static void run(Invocation.Switch command, Consumer<String> print) throws CommandException {
    try (LiveEtcd server = LiveEtcd.connectAny(command.servers())) {
      try {
        TakeoverGrpc.newBlockingStub(server.channel())
            .switch_(command.request())
            .forEachRemaining(step -> print.accept(step.getLine() + "\n"));
      } catch (StatusRuntimeException e) {
        throw failed(server, e);
      }
    }
  }

  private static CommandException failed(LiveEtcd server, StatusRuntimeException e) {
    return switch (e.getStatus().getCode()) {
      case FAILED_PRECONDITION ->
          new CommandException("switch: " + e.getStatus().getDescription(), e);
      case UNIMPLEMENTED ->
          new CommandException(
              server
                  + " is an etcd server or an older version of Rowan. Specify the mirror in "
                  + "--endpoints",
              e);
      default ->
          new CommandException(
              server.failed("switch", e).getMessage()
                  + ". Once the server responds, rowan switch --status shows who owns the "
                  + "store",
              e);
    };
  }
}
