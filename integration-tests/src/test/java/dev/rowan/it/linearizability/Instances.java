package dev.rowan.it.linearizability;

import dev.rowan.harness.DatabaseServer;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/** Three Rowan instances that share a database. One of them connects through a faulty network. */
final class Instances {
  private Instances() {}

  /**
   * Starts the instances on a newly started database server. Closing the returned {@link Subject}
   * also stops the database server.
   */
  static Subject over(DatabaseServer database) {
    String endpoint = database.newDatabase();
    Route route = new Route();
    TcpProxy proxy = TcpProxy.to(database.port(), route);
    String behind = endpoint.replace(":" + database.port() + "/", ":" + proxy.port() + "/");
    List<Server> servers = start(List.of(behind, endpoint, endpoint));
    List<Instance> instances =
        IntStream.range(0, servers.size()).mapToObj(i -> new Instance(i, servers.get(i))).toList();
    return new Subject(
        instances,
        faults(database, Fault.ofNetwork(proxy, route), instances),
        () -> stop(servers, proxy, database));
  }

  /** Stops the servers, then their faulty network, and then their database. */
  static void stop(List<Server> servers, TcpProxy proxy, DatabaseServer database) {
    servers.forEach(Server::close);
    proxy.close();
    database.close();
  }

  /** Starts the instances concurrently, so that they also race to set up the empty database. */
  private static List<Server> start(List<String> endpoints) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      return endpoints.stream()
          .map(endpoint ->
              CompletableFuture.supplyAsync(
                  () -> Rowan.optimised(endpoint, LinearizabilityContract.FLAGS), threads))
          .toList()
          .stream()
          .map(CompletableFuture::join)
          .toList();
    }
  }

  private static List<Fault> faults(
      DatabaseServer database, List<Fault> network, List<Instance> instances) {
    List<Fault> faults = new ArrayList<>();
    for (Instance instance : instances) {
      faults.add(instance.killFault());
      faults.add(instance.suspendFault());
    }
    faults.add(Fault.instantaneous("cut all connections", database::cutConnections));
    faults.add(Fault.instantaneous("cut all connections", database::cutConnections));
    faults.add(new Fault("kill the database", database::kill, database::startAgain));
    faults.add(new Fault("hang the database", database::hang, database::resume));
    faults.addAll(network);
    return faults;
  }
}
