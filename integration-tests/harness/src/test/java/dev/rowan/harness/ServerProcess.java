package dev.rowan.harness;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A server as a process of its own: started, stopped in each way that the outside world stops one,
 * and started again with the same command. Its output is appended to a file. Not thread-safe.
 */
public final class ServerProcess implements AutoCloseable {
  /** What etcd and Rowan log when clients may come. */
  private static final String READY = "ready to serve client requests";

  /** Far more than a start takes on a busy machine. */
  private static final Duration START_MAX = Duration.ofMinutes(4);

  private static final Duration STOP_MAX = Duration.ofSeconds(30);

  /** For a whole run that ends by itself, from the start of its JVM on. */
  private static final Duration RUN_MAX = Duration.ofMinutes(5);

  private static final Duration POLL = Duration.ofMillis(20);

  private static final int LOG_TAIL_CHARS = 4000;

  private static final Set<Process> RUNNING = ConcurrentHashMap.newKeySet();

  static {
    AtExit.add(() -> RUNNING.forEach(Process::destroyForcibly));
  }

  private final List<String> command;
  private final Path log;
  private final String ready;
  private volatile Process process;

  /** The size of the log at the last start. */
  private int logStart;

  private ServerProcess(List<String> command, Path log, String ready) {
    this.command = List.copyOf(command);
    this.log = log;
    this.ready = ready;
    this.process = launch();
  }

  /** Starts a command, its output going to the file. Returns at once. */
  public static ServerProcess start(List<String> command, Path log) {
    return start(command, log, READY);
  }

  /**
   * Starts a server other than etcd or Rowan. Returns at once.
   *
   * @param ready what it logs when it serves
   */
  public static ServerProcess start(List<String> command, Path log, String ready) {
    return new ServerProcess(command, log, ready);
  }

  /** Waits until the server's log says that it serves, and fails if it ends before. */
  public ServerProcess awaitReady() {
    long deadline = System.nanoTime() + START_MAX.toNanos();
    try (InputStream output = Files.newInputStream(log)) {
      output.skipNBytes(logStart);
      String unread = "";
      while (true) {
        // In this order, because the server may log the line and end at once.
        boolean alive = process.isAlive();
        unread += new String(output.readAllBytes(), StandardCharsets.ISO_8859_1);
        if (unread.contains(ready)) {
          return this;
        }
        if (!alive || System.nanoTime() - deadline > 0) {
          String problem = alive ? "not ready" : "ended with " + process.exitValue();
          throw new IllegalStateException(problem + ": " + command + "\n" + logTail());
        }
        // The line may have been written in part.
        unread = unread.substring(Math.max(0, unread.length() - ready.length()));
        var _ = hasEnded(POLL);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Kills it at once (SIGKILL) and waits for its end. */
  public void kill() {
    process.destroyForcibly();
    awaitEnd(STOP_MAX);
  }

  /** Kills it and every process that it has started, and waits for their end. */
  public void killTree() {
    List<ProcessHandle> children = process.descendants().toList();
    process.destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
    awaitEnd(STOP_MAX);
    children.forEach(child -> child.onExit().join());
  }

  /** Asks it to end (SIGTERM), waits, and returns its exit status. */
  public int terminate() {
    process.destroy();
    awaitEnd(STOP_MAX);
    return process.exitValue();
  }

  /** Waits until it ends by itself, and returns its exit status. */
  public int awaitExit() {
    awaitEnd(RUN_MAX);
    return process.exitValue();
  }

  /** Stops it in its tracks (SIGSTOP), connections staying open. */
  public void suspend() {
    signal("STOP");
  }

  /** Lets it go on after {@link #suspend}. */
  public void resume() {
    signal("CONT");
  }

  /** Sends a signal to it and to its children. A child may end meanwhile. */
  void signalTree(String name) {
    process.descendants().forEach(child -> Exec.run("kill", "-" + name, "" + child.pid()));
    signal(name);
  }

  /** Starts the same command again after an end, and waits until it serves. */
  public void startAgain() {
    if (process.isAlive()) {
      throw new IllegalStateException("still running: " + command);
    }
    process = launch();
    awaitReady();
  }

  /** The process id. Any thread may ask. */
  public long pid() {
    return process.pid();
  }

  /** Whether the process runs. */
  public boolean isAlive() {
    return process.isAlive();
  }

  /** All its output since the first start. */
  public String log() {
    try {
      return Files.exists(log) ? Files.readString(log, StandardCharsets.ISO_8859_1) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    kill();
  }

  private Process launch() {
    logStart = Math.toIntExact(log.toFile().length());
    try {
      Process started =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start();
      RUNNING.add(started);
      return started;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String logTail() {
    String text = log();
    return text.substring(Math.max(logStart, text.length() - LOG_TAIL_CHARS));
  }

  private void awaitEnd(Duration atMost) {
    if (!hasEnded(atMost)) {
      throw new IllegalStateException("did not end: " + command + "\n" + logTail());
    }
    RUNNING.remove(process);
  }

  private boolean hasEnded(Duration within) {
    try {
      return process.waitFor(within);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  void signal(String name) {
    Exec.output("kill", "-" + name, "" + pid());
  }
}
