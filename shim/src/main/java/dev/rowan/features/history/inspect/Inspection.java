package dev.rowan.features.history.inspect;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.rowanpb.Moment;
import java.util.List;

/**
 * A query of the history, as specified on the command line.
 *
 * @param showSecrets whether to show the values of Secrets
 */
public record Inspection(
    Store store, Query query, KeyNames names, Output output, boolean showSecrets) {

  /** The location of the store to query. */
  public sealed interface Store {
    /**
     * A store that is queried through its servers, at least one of which must be reachable.
     *
     * @param flags the flags that a follow-up command needs to reach the same servers
     */
    record Served(List<LiveSource> servers, List<String> flags) implements Store {
      public Served {
        flags = List.copyOf(flags);
        servers = List.copyOf(servers);
      }
    }

    /** A store that is read directly from its database. */
    record InDatabase(Endpoint endpoint) implements Store {}
  }

  /** The kind of query. */
  public sealed interface Query {
    /** A query for the changes made between two points in time. */
    record History(Moment since, Moment until) implements Query {}

    /** A query for the state at a point in time. */
    record State(Moment at) implements Query {}

    /** A query for the keys that were deleted between two points in time. */
    record Deleted(Moment since, Moment until) implements Query {}
  }

  /** The output format. */
  public enum Output {
    /** Human-readable text. */
    TEXT,
    /** Kubernetes objects as YAML documents. */
    YAML,
    /** One line of JSON for each row. */
    JSON,
    /** Manifests for {@code kubectl apply}. */
    MANIFEST,
    /**
     * Manifests for {@code kubectl replace}, which restore the owner references and field managers
     * of recreated objects.
     */
    OWNERSHIP;

    boolean isForKubectl() {
      return this == MANIFEST || this == OWNERSHIP;
    }
  }
}
