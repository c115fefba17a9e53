package dev.rowan.it.linearizability;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import dev.rowan.it.Etcd;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs the linearizability test against a real etcd server and two Rowan instances that mirror it.
 * Clients use all three. One of the instances reaches etcd through a faulty network.
 */
@Suite.Follow
final class MirrorLinearizabilityIT extends LinearizabilityContract {
  @Override
  int defaultSeconds() {
    return 60;
  }

  @Override
  Subject start() {
    Server etcd = Etcd.start(FLAGS);
    Route route = new Route();
    TcpProxy proxy = TcpProxy.to(etcd.port(), route);
    PostgresServer database = PostgresServer.start();
    String endpoint = database.newDatabase();
    List<Server> servers =
        List.of(etcd, mirror(endpoint, proxy.port()), mirror(endpoint, etcd.port()));
    List<Instance> instances =
        IntStream.range(0, servers.size()).mapToObj(i -> new Instance(i, servers.get(i))).toList();
    List<Fault> faults = new ArrayList<>(Fault.ofNetwork(proxy, route));
    for (Instance instance : instances) {
      faults.add(instance.killFault());
      faults.add(instance.suspendFault());
    }
    faults.add(Fault.instantaneous("cut all connections", database::cutConnections));
    faults.add(new Fault("kill the database", database::kill, database::startAgain));
    return new Subject(instances, faults, () -> Instances.stop(servers, proxy, database));
  }

  private static Server mirror(String endpoint, int sourcePort) {
    return Rowan.optimised(
        endpoint,
        Stream.concat(Stream.of(FLAGS), Stream.of("--follow=" + Members.url(sourcePort)))
            .toArray(String[]::new));
  }
}
