package dev.rowan.dialects.endpoint;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.postgres.PostgresStore;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where a PostgreSQL URL leads without variables such as PGDATABASE. Earlier releases ignored them,
 * and an operator may have set them for psql. So a store that exists there wins over an empty place
 * that they name. Any thread.
 */
public final class OtherPlaces {
  /**
   * @param without the settings that it lacks, for messages
   */
  record Place(Endpoint.Postgres endpoint, String without) {}

  private final List<Place> places;

  /** Decided once, so that all calls of a start reach the same store. */
  private volatile Endpoint.@Nullable Postgres chosen;

  OtherPlaces(List<Place> places) {
    this.places = List.copyOf(places);
  }

  /** The same servers and logins, with another database. */
  List<Place> in(String database) {
    return places.stream()
        .map(place -> new Place(place.endpoint().in(database), place.without()))
        .toList();
  }

  /**
   * Finds the store. Creates nothing.
   *
   * @param named the endpoint with all variables
   * @throws LogException.Unavailable also if there are two stores
   */
  Endpoint.Postgres choose(Endpoint.Postgres named) throws LogException {
    Endpoint.Postgres known = places.isEmpty() ? named : chosen;
    if (known == null) {
      known = search(named);
      chosen = known;
    }
    return known;
  }

  private Endpoint.Postgres search(Endpoint.Postgres named) throws LogException {
    PostgresStore store = null;
    LogException failure = null;
    try {
      store = PostgresStore.in(named.postgres());
    } catch (LogException e) {
      failure = e;
    }
    Endpoint.Postgres found = named;
    List<String> unknown = new ArrayList<>();
    for (Place place : places) {
      PostgresStore other = look(place, named, unknown);
      if (other != null && store == null) {
        store = other;
        found =
            place
                .endpoint()
                .warning(
                    "%s has no effect: the store is at %s, and Rowan found none at %s. Name the store in the endpoint"
                        .formatted(place.without(), place.endpoint(), named));
      } else if (other != null && !other.equals(store)) {
        String message =
            "%s has a store, and without %s the endpoint leads to another one at %s. The first has %s, and the second %s. Name the right host, port, database, user and search_path in the endpoint"
                .formatted(
                    found, place.without(), place.endpoint(), size(found), size(place.endpoint()));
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
    return "%d keys at revision %d"
        .formatted(store.server().countKeys(), summary == null ? 1 : summary.revision());
  }

  /** Returns null if there is no store, or if Rowan can't know and adds a warning. */
  private static @Nullable PostgresStore look(
      Place place, Endpoint.Postgres named, List<String> warnings) throws LogException {
    try {
      return PostgresStore.in(place.endpoint().postgres());
    } catch (LogException e) {
      if (Outages.mayPass(e) && place.endpoint().hosts().equals(named.hosts())) {
        throw e;
      }
      warnings.add(
          "a new store begins because of %s. Rowan could not look for an older one at %s"
              .formatted(place.without(), place.endpoint()));
      return null;
    }
  }
}
