package dev.rowan.harness;

import static org.awaitility.Awaitility.await;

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
import java.util.stream.Stream;

/**
 * A server process that tests can kill, terminate, suspend and restart. Its output is appended to a
 * file. Not thread-safe.
 */
public final class ServerProcess implements AutoCloseable {
  /** The line that etcd and Rowan log when they are ready. */
  private static final String READY = "ready to serve client requests";

  /** The startup timeout, which is far longer than startup takes even on a busy machine. */
  private static final Duration START_TIMEOUT = Duration.ofMinutes(4);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  /** The timeout for a process that exits on its own, including the JVM's startup time. */
  private static final Duration RUN_TIMEOUT = Duration.ofMinutes(5);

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

  /** The size of the log when the process was last started. */
  private int logStart;

  private ServerProcess(List<String> command, Path log, String ready) {
    this.command = List.copyOf(command);
    this.log = log;
    this.ready = ready;
    this.process = launch();
  }

  /** Starts a command, with its output appended to the log file, and returns immediately. */
  public static ServerProcess start(List<String> command, Path log) {
    return start(command, log, READY);
  }

  /**
   * Starts a server other than etcd or Rowan, and returns immediately.
   *
   * @param ready the text that the server logs when it is ready
   */
  public static ServerProcess start(List<String> command, Path log, String ready) {
    return new ServerProcess(command, log, ready);
  }

  /** Waits until the server logs that it is ready. Fails if the process exits first. */
  public ServerProcess awaitReady() {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    try (InputStream output = Files.newInputStream(log)) {
      output.skipNBytes(logStart);
      String unread = "";
      while (true) {
        // Check whether the process is alive before reading its log, because the server may log the
        // ready message and then exit immediately.
        boolean alive = process.isAlive();
        unread += new String(output.readAllBytes(), StandardCharsets.ISO_8859_1);
        if (unread.contains(ready)) {
          return this;
        }
        if (!alive || System.nanoTime() - deadline > 0) {
          String problem = alive ? "not ready" : "ended with " + process.exitValue();
          process.destroyForcibly();
          throw new IllegalStateException(problem + ": " + command + "\n" + logTail());
        }
        // Keep the tail, because it may contain the start of the expected line.
        unread = unread.substring(Math.max(0, unread.length() - ready.length()));
        var _ = exitsWithin(POLL);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends SIGKILL and waits for the process to exit. */
  public void kill() {
    process.destroyForcibly();
    awaitEnd(STOP_TIMEOUT);
  }

  /** Kills the process and its descendants, and waits for them to exit. */
  public void killTree() {
    List<ProcessHandle> children = process.descendants().toList();
    process.destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
    awaitEnd(STOP_TIMEOUT);
    children.forEach(child -> child.onExit().join());
  }

  /** Sends SIGTERM, waits for the process to exit, and returns its exit status. */
  public int terminate() {
    process.destroy();
    awaitEnd(STOP_TIMEOUT);
    return process.exitValue();
  }

  /** Waits until the process exits on its own, and returns its exit status. */
  public int awaitExit() {
    awaitEnd(RUN_TIMEOUT);
    return process.exitValue();
  }

  /** Suspends the process (SIGSTOP). Its connections stay open. */
  public void suspend() {
    signal("STOP");
  }

  /**
   * Suspends the process and its descendants, and waits until none of their threads is running. The
   * parent is suspended first, because it could otherwise fork a child after the descendants have
   * been listed.
   */
  void suspendTree() {
    suspend();
    awaitSuspended(process.toHandle());
    List<ProcessHandle> children = process.descendants().toList();
    children.forEach(child -> Exec.run("kill", "-STOP", "" + child.pid()));
    children.forEach(ServerProcess::awaitSuspended);
  }

  private static void awaitSuspended(ProcessHandle process) {
    // On a busy machine, a thread may still be serving a request after the signal was sent. The
    // threads are checked repeatedly, because a listing can be incomplete if a thread exits
    // concurrently.
    await()
        .pollInterval(Duration.ofMillis(5))
        .during(Duration.ofMillis(20))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> !hasRunningThread(process));
  }

  /**
   * Returns whether any thread of the process is running. On systems without {@code /proc}, such as
   * macOS, it always returns false.
   */
  private static boolean hasRunningThread(ProcessHandle process) throws IOException {
    Path tasks = Path.of("/proc", process.pid() + "", "task");
    if (!Files.exists(tasks)) {
      return false;
    }
    try (Stream<Path> threads = Files.list(tasks)) {
      for (Path thread : threads.toList()) {
        String status = Files.readString(thread.resolve("status"));
        if (!status.contains("State:\tT") && !status.contains("State:\tZ")) {
          return true;
        }
      }
      return false;
    }
  }

  /** Resumes the process after {@link #suspend}. */
  public void resume() {
    signal("CONT");
  }

  /**
   * Sends a signal to the process and its descendants, tolerating descendants that exit in the
   * meantime.
   */
  void signalTree(String name) {
    process.descendants().forEach(child -> Exec.run("kill", "-" + name, "" + child.pid()));
    signal(name);
  }

  /** Restarts the command after the process has exited, and waits until the server is ready. */
  public void startAgain() {
    if (process.isAlive()) {
      throw new IllegalStateException("still running: " + command);
    }
    process = launch();
    awaitReady();
  }

  /** Returns the process ID. Thread-safe. */
  public long pid() {
    return process.pid();
  }

  /** Returns whether the process is running. */
  public boolean isAlive() {
    return process.isAlive();
  }

  /** Returns all output since the process was first started. */
  public String log() {
    try {
      return Files.exists(log) ? Files.readString(log, StandardCharsets.ISO_8859_1) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns all output since the process was last started. */
  public String lastLog() {
    return log().substring(logStart);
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
    String text = lastLog();
    return text.substring(Math.max(0, text.length() - LOG_TAIL_CHARS));
  }

  private void awaitEnd(Duration atMost) {
    if (!exitsWithin(atMost)) {
      throw new IllegalStateException("did not end: " + command + "\n" + logTail());
    }
    RUNNING.remove(process);
  }

  private boolean exitsWithin(Duration within) {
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
