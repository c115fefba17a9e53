package dev.rowan.dialects.postgres;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.stream.Stream;

/**
 * Resolves one host name to two loopback addresses, regardless of the local hosts file. The JVM
 * finds this class through {@code META-INF/services}.
 */
public final class TwoAddresses extends InetAddressResolverProvider {
  /** A host name that resolves to 127.0.0.2 and 127.0.0.1, in that order. */
  static final String HOST = "two-addresses.test";

  @Override
  public String name() {
    return HOST;
  }

  @Override
  public InetAddressResolver get(Configuration configuration) {
    InetAddressResolver system = configuration.builtinResolver();
    return new InetAddressResolver() {
      @Override
      public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
          throws UnknownHostException {
        return host.equals(HOST)
            ? Stream.of("127.0.0.2", "127.0.0.1").map(InetAddress::ofLiteral)
            : system.lookupByName(host, policy);
      }

      @Override
      public String lookupByAddress(byte[] address) throws UnknownHostException {
        return system.lookupByAddress(address);
      }
    };
  }
}
