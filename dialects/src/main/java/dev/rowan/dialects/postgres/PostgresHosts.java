package dev.rowan.dialects.postgres;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects to the first host of an endpoint that works, and tries each of its addresses. It begins
 * with the one that worked last. The driver's own list of hosts has one timeout for all hosts, so a
 * silent host would use it up. Any thread.
 */
final class PostgresHosts {
  private static final Logger LOG = LoggerFactory.getLogger(PostgresHosts.class);

  private final List<String> hosts;
  private volatile Place served;

  /** A host with its port, as in the endpoint, and one of its addresses if it has any. */
  private record Place(String host, @Nullable InetAddress address) {}

  /** Tries one address, with a timeout of its own. */
  interface Login {
    Connection at(String host, @Nullable InetAddress address) throws SQLException;
  }

  /**
   * @param hosts as in {@code h1:5432,h2}
   * @param shuffled whether to try the hosts in random order
   */
  PostgresHosts(String hosts, boolean shuffled) {
    this.hosts = new ArrayList<>(Arrays.asList(hosts.split(",", -1)));
    if (shuffled) {
      Collections.shuffle(this.hosts);
    }
    this.served = new Place(this.hosts.getFirst(), null);
  }

  Connection connect(Login login) throws SQLException {
    SQLException failure = null;
    Place last = served;
    for (String host : firstly(last.host(), hosts)) {
      for (Place place : places(host, last)) {
        try {
          Connection connection = login.at(host, place.address());
          served = place;
          return connection;
        } catch (SQLException e) {
          failure = failure == null ? e : telling(failure, e);
        }
      }
    }
    throw failure == null ? new SQLException("no host") : failure;
  }

  /** If the name has no address, returns a place without one. The driver then reports the error. */
  private static List<Place> places(String host, Place last) {
    PostgresHost parsed = PostgresHost.parse(host);
    if (parsed.isSocket()) {
      return List.of(new Place(host, null));
    }
    try {
      List<Place> places = new ArrayList<>();
      for (InetAddress each : InetAddress.getAllByName(parsed.name())) {
        places.add(new Place(host, each));
      }
      return firstly(last, places);
    } catch (UnknownHostException e) {
      LOG.atDebug().addKeyValue("host", host).log("a host has no address");
      return List.of(new Place(host, null));
    }
  }

  private static <T> List<T> firstly(T first, List<T> all) {
    List<T> ordered = new ArrayList<>(all);
    if (ordered.remove(first)) {
      ordered.addFirst(first);
    }
    return ordered;
  }

  /**
   * Prefers a server's answer to an error that no server answered, and a missing database to both.
   */
  private static SQLException telling(SQLException before, SQLException e) {
    boolean answered =
        !PostgresErrors.state(before).startsWith("08")
            && !new PostgresErrors().isDatabaseMissing(e);
    SQLException told = answered ? before : e;
    told.addSuppressed(answered ? e : before);
    return told;
  }
}
