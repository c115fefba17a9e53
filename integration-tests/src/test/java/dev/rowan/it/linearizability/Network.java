package dev.rowan.it.linearizability;

import dev.rowan.harness.Flow;
import dev.rowan.harness.Flow.Mode;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The network between the members of a quorum. Each direction between two members can fail
 * independently. Members are numbered from 0.
 *
 * <p>Each member advertises the address of a {@link TcpProxy} in front of it. The proxy identifies
 * the caller by the process that owns the connection. Traffic from A to B consists of A's requests
 * to B and A's responses to B.
 */
final class Network implements AutoCloseable {
  private final List<TcpProxy> proxies = new ArrayList<>();

  /** The flows, indexed first by sender and then by receiver. */
  private final List<List<Flow>> flows;

  private final IntToLongFunction pids;

  /**
   * Creates a network without faults.
   *
   * @param listen the ports that the members listen on
   * @param pids returns the process id of a running member; may be called from any thread
   */
  Network(List<Integer> listen, IntToLongFunction pids) {
    this.pids = pids;
    int members = listen.size();
    flows =
        Stream.generate(() -> Stream.generate(Flow::new).limit(members).toList())
            .limit(members)
            .toList();
    for (int i = 0; i < members; i++) {
      int called = i;
      proxies.add(TcpProxy.to(listen.get(i), (connection, _) -> route(connection, called)));
    }
  }

  private Optional<Route> route(Socket connection, int called) {
    return Sockets.otherEnd(connection)
        .flatMap(name ->
            IntStream.range(0, flows.size())
                .filter(member -> Sockets.hasOpen(pids.applyAsLong(member), name))
                .boxed()
                .findAny())
        .map(caller -> new Route(flows.get(caller).get(called), flows.get(called).get(caller)));
  }

  /** Returns the proxy port through which the other members reach the given member. */
  int port(int member) {
    return proxies.get(member).port();
  }

  /** Sets the mode of the traffic from one member to another. */
  void set(int from, int to, Mode mode) {
    flows.get(from).get(to).set(mode);
  }

  /** Sets the mode of a member's outbound traffic. */
  void setOut(int member, Mode mode) {
    others(member).forEach(other -> set(member, other, mode));
  }

  /** Sets the mode of a member's inbound traffic. */
  void setIn(int member, Mode mode) {
    others(member).forEach(other -> set(other, member, mode));
  }

  void setAll(Mode mode) {
    flows.forEach(from -> from.forEach(flow -> flow.set(mode)));
  }

  private IntStream others(int member) {
    return IntStream.range(0, flows.size()).filter(other -> other != member);
  }

  /** Cuts every connection. */
  void cut() {
    proxies.forEach(TcpProxy::cutAll);
  }

  @Override
  public void close() {
    proxies.forEach(TcpProxy::close);
  }
}
