package dev.rowan.raft.transport;

import dev.rowan.support.HostAddresses;
import io.netty.resolver.AbstractAddressResolver;
import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Resolves the host names of other members on threads that may block. Netty's default resolver runs
 * on the event loop, which is the Raft thread, so an unresponsive name server would cause the
 * leader to lose its leadership. If a name has several addresses, this resolver picks one that
 * accepts connections.
 */
final class PeerNames extends AbstractAddressResolver<InetSocketAddress> {
  static final AddressResolverGroup<InetSocketAddress> GROUP =
      new AddressResolverGroup<>() {
        @Override
        protected AddressResolver<InetSocketAddress> newResolver(EventExecutor executor) {
          return new PeerNames(executor);
        }
      };

  /** The time limit for an address to accept a connection, if the name has several addresses. */
  private static final Duration ANSWER_MAX = Duration.ofSeconds(1);

  private PeerNames(EventExecutor executor) {
    super(executor, InetSocketAddress.class);
  }

  @Override
  protected boolean doIsResolved(InetSocketAddress address) {
    return !address.isUnresolved();
  }

  @Override
  protected void doResolve(InetSocketAddress name, Promise<InetSocketAddress> address) {
    lookUp(name, address, found -> found);
  }

  @Override
  protected void doResolveAll(InetSocketAddress name, Promise<List<InetSocketAddress>> addresses) {
    lookUp(name, addresses, List::of);
  }

  private static <T> void lookUp(
      InetSocketAddress name, Promise<T> result, Function<InetSocketAddress, T> form) {
    PeerThreads.lookup()
        .start(() -> {
          try {
            result.setSuccess(
                form.apply(
                    HostAddresses.reachable(name.getHostString(), name.getPort(), ANSWER_MAX)));
          } catch (IOException e) {
            result.setFailure(e);
          }
        });
  }
}
