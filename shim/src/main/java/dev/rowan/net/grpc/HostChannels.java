package dev.rowan.net.grpc;

import dev.rowan.base.etcd.HostPort;
import io.grpc.ChannelCredentials;
import io.grpc.EquivalentAddressGroup;
import io.grpc.Grpc;
import io.grpc.ManagedChannelBuilder;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates gRPC channels to other servers, accepting any host name. gRPC's own resolver rejects the
 * names that {@link URI} rejects, such as names with an underscore. Thread-safe.
 */
public final class HostChannels extends NameResolverProvider {
  private static final String SCHEME = "host";

  private final HostPort address;

  private HostChannels(HostPort address) {
    this.address = address;
  }

  /** Returns a builder for a channel that tries each address of the host. */
  public static ManagedChannelBuilder<?> to(HostPort address, ChannelCredentials credentials) {
    if (URI.create("//" + address).getHost() != null) {
      return Grpc.newChannelBuilderForAddress(address.host(), address.port(), credentials);
    }
    var resolvers = new NameResolverRegistry();
    resolvers.register(new HostChannels(address));
    return Grpc.newChannelBuilder(SCHEME + ":///" + address, credentials, resolvers);
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return 5;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
    return new Lookup(arguments);
  }

  /** A resolver that looks up the host name again after each failed connection attempt. */
  private final class Lookup extends NameResolver {
    private final Args arguments;
    private volatile @Nullable Listener2 listener;

    Lookup(Args arguments) {
      this.arguments = arguments;
    }

    @Override
    public String getServiceAuthority() {
      return address.toString();
    }

    @Override
    public void start(Listener2 started) {
      listener = started;
      refresh();
    }

    @Override
    public void refresh() {
      Listener2 to = Objects.requireNonNull(listener);
      Objects.requireNonNull(arguments.getOffloadExecutor())
          .execute(() -> {
            var result = ResolutionResult.newBuilder().setAddressesOrError(addresses()).build();
            arguments.getSynchronizationContext().execute(() -> to.onResult2(result));
          });
    }

    private StatusOr<List<EquivalentAddressGroup>> addresses() {
      try {
        return StatusOr.fromValue(
            Stream.of(InetAddress.getAllByName(address.host()))
                .map(
                    each -> new EquivalentAddressGroup(new InetSocketAddress(each, address.port())))
                .toList());
      } catch (UnknownHostException e) {
        return StatusOr.fromStatus(Status.UNAVAILABLE.withDescription("unknown host"));
      }
    }

    @Override
    public void shutdown() {}
  }
}
