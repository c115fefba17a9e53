package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.postgres.PostgresHost;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The servers of a PostgreSQL endpoint, built from libpq's host, hostaddr and port lists.
 *
 * @param addresses entries such as {@code h1=10.0.0.1}, for hosts whose address doesn't come from
 *     DNS
 */
record PostgresLocation(List<PostgresHost> hosts, List<String> addresses) {
  /** Matches a host name or a bracketed IPv6 address, with an optional port. */
  static final Pattern HOST = Pattern.compile("(\\[[^]]*]|[^:\\[]*)(:[0-9]{1,5})?");

  /** Matches an IPv6 address without brackets, as it appears in libpq's lists. */
  static final Pattern IPV6 = Pattern.compile("[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*");

  /**
   * The default Unix socket directories: one for PostgreSQL packages and one for builds from
   * source.
   */
  private static final List<String> SOCKET_DIRECTORIES = List.of("/var/run/postgresql", "/tmp");

  /**
   * Combines libpq's host, hostaddr and port lists into a location.
   *
   * @param socket whether to fall back to the default Unix socket if no host is specified and
   *     localhost is unreachable
   */
  static PostgresLocation of(
      @Nullable Setting host, @Nullable Setting address, @Nullable Setting port, boolean socket) {
    List<String> addresses = list(address);
    List<String> names = list(host).isEmpty() ? addresses : list(host);
    if (address != null && !addresses.isEmpty() && addresses.size() != names.size()) {
      throw address.rejected("needs one address for each of the " + names.size() + " hosts");
    }
    List<String> ports = ports(port, Math.max(1, names.size()));
    if (names.isEmpty()) {
      return local(ports.getFirst(), socket);
    }
    List<PostgresHost> hosts = new ArrayList<>();
    List<String> fixed = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      PostgresHost each = host(names.get(i), ports.get(ports.size() == 1 ? 0 : i));
      hosts.add(each);
      if (address != null && !addresses.isEmpty() && !addresses.get(i).isEmpty()) {
        fixed.add(each + "=" + literal(address, addresses.get(i)));
      }
    }
    return new PostgresLocation(hosts, fixed);
  }

  private static List<String> list(@Nullable Setting setting) {
    return setting == null || setting.value().isEmpty()
        ? List.of()
        : List.of(setting.value().strip().split("\\s*,\\s*", -1));
  }

  /** Parses the port list, which has either one port for all hosts or one port per host. */
  private static List<String> ports(@Nullable Setting port, int hosts) {
    List<String> ports = list(port);
    if (port == null || ports.isEmpty()) {
      return List.of("");
    }
    if (!ports.stream().allMatch(each -> each.matches("[0-9]{0,5}"))) {
      throw new IllegalArgumentException(port + " is not a number");
    }
    if (ports.size() != 1 && ports.size() != hosts) {
      throw new IllegalArgumentException(
          port + " has " + ports.size() + " ports for " + hosts + " hosts");
    }
    return ports;
  }

  /**
   * Returns both localhost and the default Unix socket, because libpq and kine use the socket while
   * earlier releases used localhost.
   */
  private static PostgresLocation local(String port, boolean socket) {
    List<PostgresHost> hosts = new ArrayList<>(List.of(new PostgresHost("localhost", port)));
    // As in kine, /tmp is used only if /var/run/postgresql doesn't exist, because any user can
    // create a socket in /tmp.
    SOCKET_DIRECTORIES.stream()
        .filter(directory -> Files.exists(Path.of(directory)))
        .limit(1)
        .map(directory -> new PostgresHost(directory, port))
        .filter(host -> socket && Files.exists(Path.of(host.socket())))
        .forEach(hosts::add);
    return new PostgresLocation(hosts, List.of());
  }

  private static PostgresHost host(String text, String port) {
    PostgresHost host = PostgresHost.parse(IPV6.matcher(text).matches() ? "[" + text + "]" : text);
    if (host.name().startsWith("@")) {
      throw new IllegalArgumentException(
          "the host is an abstract unix socket, which Java cannot use; specify a socket "
              + "directory instead");
    }
    check(host);
    return new PostgresHost(
        host.name().isEmpty() ? "localhost" : host.name(),
        host.port().isEmpty() ? port : host.port());
  }

  static void check(PostgresHost host) {
    if (!host.isSocket() && !HOST.matcher(host.toString()).matches()) {
      throw new IllegalArgumentException(
          "the endpoint's port is not a number; " + PostgresUrl.ENCODING_HINT);
    }
  }

  private static String literal(Setting setting, String address) {
    try {
      return InetAddress.ofLiteral(address).getHostAddress();
    } catch (IllegalArgumentException e) {
      throw setting.rejected("is not a numeric IP address; put host names in host or PGHOST");
    }
  }

  boolean hasSocket() {
    return hosts.stream().anyMatch(PostgresHost::isSocket);
  }

  boolean hasNetwork() {
    return !hosts.stream().allMatch(PostgresHost::isSocket);
  }

  /** Returns a comma-separated list, such as {@code h1:5432,h2}. */
  @Override
  public String toString() {
    return hosts.stream().map(PostgresHost::toString).collect(Collectors.joining(","));
  }
}
