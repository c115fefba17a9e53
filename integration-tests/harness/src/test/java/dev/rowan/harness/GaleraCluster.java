package dev.rowan.harness;

import static java.util.stream.Collectors.joining;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Three MariaDB servers that all accept writes and replicate with Galera. Not thread-safe.
 *
 * @param directory the parent of the directories that contain the members' Galera state
 */
public record GaleraCluster(List<MariaDbServer> members, Path directory) implements AutoCloseable {
  /** Starts an empty cluster, and waits until every member accepts queries. */
  public static GaleraCluster start() throws IOException {
    Path provider =
        DebianPackages.unpacked("galera-4").root().resolve("usr/lib/galera/libgalera_smm.so");
    Path directory = Directories.temporary();
    List<Integer> ports = Stream.generate(Ports::free).limit(3).toList();
    String peers = ports.stream().map(port -> "127.0.0.1:" + port).collect(joining(","));
    List<CompletableFuture<MariaDbServer>> starting = new ArrayList<>();
    for (int port : ports) {
      String[] flags = {
        "--binlog-format=ROW",
        "--wsrep-on",
        "--wsrep-provider=" + provider,
        "--wsrep-data-home-dir=" + saveState(directory, port, ports),
        "--wsrep-cluster-address=gcomm://" + peers,
        "--wsrep-sst-method=skip",
        "--wsrep-node-address=127.0.0.1:" + port,
        "--wsrep-provider-options=gcache.size=16M;gmcast.listen_addr=tcp://127.0.0.1:" + port
      };
      starting.add(
          CompletableFuture.supplyAsync(
              () -> MariaDbServer.start(flags), Thread.ofPlatform()::start));
    }
    List<MariaDbServer> members = starting.stream().map(CompletableFuture::join).toList();
    for (MariaDbServer member : members) {
      await().ignoreExceptions().untilAsserted(() -> member.execute("SELECT 1 FROM mysql.db"));
    }
    return new GaleraCluster(members, directory);
  }

  /**
   * Writes the state of a member whose whole cluster has lost power. All members then recover the
   * same view, so that none needs the programs that perform a state transfer.
   */
  private static Path saveState(Path directory, int port, List<Integer> ports) throws IOException {
    Path home = Files.createDirectory(directory.resolve(Integer.toString(port)));
    UUID cluster = id(ports.getFirst());
    Files.writeString(
        home.resolve("grastate.dat"), "version: 2.1\nuuid: %s\nseqno: 0\n".formatted(cluster));
    String members = ports.stream().map(each -> "member: " + id(each) + " 0\n").collect(joining());
    Files.writeString(
        home.resolve("gvwstate.dat"),
        "my_uuid: %s\n#vwbeg\nview_id: 3 %s 1\nbootstrap: 0\n%s#vwend\n"
            .formatted(id(port), cluster, members));
    return home;
  }

  private static UUID id(long port) {
    return new UUID(port << 32, port);
  }

  @Override
  public void close() {
    members.forEach(MariaDbServer::close);
    Directories.delete(directory);
  }
}
