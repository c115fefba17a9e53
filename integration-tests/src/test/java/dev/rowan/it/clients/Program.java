package dev.rowan.it.clients;

import dev.rowan.harness.Exec;
import dev.rowan.it.Etcdctl;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The exit status and output of a client program that has finished. */
public record Program(int status, String output) {
  /** Runs a program to completion. Standard output and standard error are merged. */
  public static Program run(GoProgram program, String input, List<String> arguments) {
    Exec ended = Exec.run(command(program, arguments), input);
    return new Program(ended.status(), ended.output());
  }

  /** Starts a program without waiting for it to finish. */
  public static Process start(GoProgram program, List<String> arguments) throws IOException {
    return command(program, arguments).redirectErrorStream(true).start();
  }

  private static ProcessBuilder command(GoProgram program, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(GoBinaries.path(program).toString());
    command.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(command);
    return program == GoProgram.ETCDCTL ? Etcdctl.prepare(builder) : builder;
  }
}
