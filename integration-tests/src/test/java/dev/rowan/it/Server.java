package dev.rowan.it;

import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Directories;
import dev.rowan.harness.ServerProcess;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A running server and its client port. Closing it stops the server and deletes its data. The data
 * would otherwise pile up, because the tests start hundreds of etcd servers that preallocate 128 MB
 * each. The log is kept under {@code target}.
 *
 * @param directory the directory that contains the data and the log
 * @param others the other cluster members, which are closed together with this server
 */
public record Server(String name, Running running, int port, Path directory, List<Server> others)
    implements AutoCloseable {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(60);

  /** Controls a server that runs either in its own process or in this JVM. */
  public interface Running {
    /** Stops the server by killing its process, or by closing it if it is embedded. */
    void stop();

    /** Starts the stopped server with the same flags, and waits until it is ready. */
    void startAgain();
  }

  private record OwnProcess(ServerProcess process) implements Running {
    @Override
    public void stop() {
      process.kill();
    }

    @Override
    public void startAgain() {
      process.startAgain();
    }
  }

  /** Creates a server that runs in its own process and has no other members to close. */
  public Server(String name, ServerProcess process, int port, Path directory) {
    this(name, new OwnProcess(process), port, directory, List.of());
  }

  /** Returns the server's process. Fails for an {@link Embedded} server, which has none. */
  public ServerProcess process() {
    if (running instanceof OwnProcess(ServerProcess process)) {
      return process;
    }
    throw new IllegalStateException(name + " has no process: start it with the class Rowan");
  }

  /** Waits until the server's process is ready. */
  public Server awaitReady() {
    var _ = process().awaitReady();
    return this;
  }

  /** Waits until one of these members is the leader, and returns it. */
  public static Server leader(List<Server> members) {
    return await()
        .atMost(ELECTION_TIMEOUT)
        .until(() -> members.stream().filter(Server::isLeader).findFirst(), Optional::isPresent)
        .orElseThrow();
  }

  /** Returns a follower. Closing it also closes the other members. */
  public static Server follower(List<Server> members) {
    Server leader = leader(members);
    Server follower =
        members.stream().filter(member -> !member.equals(leader)).findFirst().orElseThrow();
    List<Server> others = members.stream().filter(member -> !member.equals(follower)).toList();
    return new Server(
        follower.name + " follower", follower.running, follower.port, follower.directory, others);
  }

  /** Returns whether this server reports itself as the leader. */
  public boolean isLeader() {
    try (Client client = client()) {
      StatusResponse status = client.maintenance().status(StatusRequest.getDefaultInstance());
      return status.getLeader() == status.getHeader().getMemberId();
    }
  }

  /** Creates an empty directory for a server's data and log. */
  public static Path newDirectory(String name) {
    return Directories.createRetained(name);
  }

  /** Creates a client for this server. */
  public Client client() {
    return Client.connect(port);
  }

  /** Kills the server and restarts it with the same data and port. */
  public void killAndStartAgain() {
    process().kill();
    running.startAgain();
  }

  /** Stops the server, embedded or not, and restarts it with the same data and port. */
  public void restart() {
    running.stop();
    running.startAgain();
  }

  @Override
  public void close() {
    running.stop();
    deleteData(directory);
    others.forEach(Server::close);
  }

  private static void deleteData(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        if (!file.equals(directory) && !file.equals(directory.resolve("log"))) {
          Files.delete(file);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
