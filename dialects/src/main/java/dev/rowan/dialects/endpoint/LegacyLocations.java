package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.postgres.PostgresStoreId;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Fallback locations for a PostgreSQL store: where the URL points if environment variables such as
 * PGDATABASE are ignored. Earlier releases ignored these variables, and an operator may have set
 * them only for psql. If the location that the variables select has no store, an existing store in
 * a fallback location is used instead. Thread safe.
 */
public final class LegacyLocations {
  /**
   * A fallback location in which the store may exist.
   *
   * @param ignoredSettings the names of the settings that are ignored for this location, for use in
   *     messages
   */
  record Location(Endpoint.Postgres endpoint, String ignoredSettings) {}

  private final List<Location> locations;

  /** The chosen location. It is cached so that all calls during startup reach the same store. */
  private volatile Endpoint.@Nullable Postgres chosen;

  LegacyLocations(List<Location> locations) {
    this.locations = List.copyOf(locations);
  }

  /** Returns the same locations, with the same servers and credentials but a different database. */
  List<Location> withDatabase(String database) {
    return locations.stream()
        .map(location ->
            new Location(location.endpoint().withDatabase(database), location.ignoredSettings()))
        .toList();
  }

  /**
   * Returns the location of the store. Creates nothing.
   *
   * @param named the endpoint with all environment variables applied
   * @throws LogException.Unavailable if the database is unavailable, or if two different stores are
   *     found
   */
  Endpoint.Postgres choose(Endpoint.Postgres named) throws LogException {
    Endpoint.Postgres known = locations.isEmpty() ? named : chosen;
    if (known == null) {
      known = search(named);
      chosen = known;
    }
    return known;
  }

  private Endpoint.Postgres search(Endpoint.Postgres named) throws LogException {
    PostgresStoreId store = null;
    LogException failure = null;
    try {
      store = PostgresStoreId.in(named.postgres());
    } catch (LogException e) {
      failure = e;
    }
    Endpoint.Postgres found = named;
    List<String> unknown = new ArrayList<>();
    for (Location location : locations) {
      PostgresStoreId other = findStoreAt(location, named, unknown);
      if (other != null && store == null) {
        store = other;
        found =
            location
                .endpoint()
                .warning(
                    ("%s has no effect: the store is at %s, and Rowan found none at %s. Specify the"
                            + " store's location in the endpoint")
                        .formatted(location.ignoredSettings(), location.endpoint(), named));
      } else if (other != null && !other.equals(store)) {
        String message =
            ("%s contains a store, but without %s the endpoint refers to a different store"
                    + " at %s. The first has %s, and the second has %s. Specify the intended host, "
                    + "port, database, user and search_path in the endpoint")
                .formatted(
                    found,
                    location.ignoredSettings(),
                    location.endpoint(),
                    size(found),
                    size(location.endpoint()));
        throw new LogException.Unavailable(message, new SQLException(message));
      }
    }
    if (store == null && failure != null) {
      throw failure;
    }
    return store != null || unknown.isEmpty() ? found : named.warning(unknown.getLast());
  }

  private static String size(Endpoint.Postgres store) throws LogException {
    StoreSummary summary = store.server().findStore(List.of());
    return "%s keys at revision %s"
        .formatted(store.server().countKeys(), summary == null ? 1 : summary.revision());
  }

  /**
   * Returns the store at a location, or null if there is none. If the location can't be checked,
   * adds a warning and returns null.
   */
  private static @Nullable PostgresStoreId findStoreAt(
      Location location, Endpoint.Postgres named, List<String> warnings) throws LogException {
    try {
      return PostgresStoreId.in(location.endpoint().postgres());
    } catch (LogException e) {
      if (Outages.isTransient(e) && location.endpoint().hosts().equals(named.hosts())) {
        throw e;
      }
      warnings.add(
          ("a new store is being created because of %s. Rowan could not check for an "
                  + "existing store at %s")
              .formatted(location.ignoredSettings(), location.endpoint()));
      return null;
    }
  }
}
