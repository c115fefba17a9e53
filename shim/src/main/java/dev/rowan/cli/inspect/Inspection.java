package dev.rowan.cli.inspect;

import dev.rowan.backup.transfer.LiveSource;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.rowanpb.Moment;
import java.util.List;

/**
 * What to show of a store's past.
 *
 * @param keys a key, or a prefix that ends with a slash. Without a slash at its beginning it may
 *     also be an object of Kubernetes, such as deployments/default/web. Empty for all objects
 * @param namespace of Kubernetes: shows only its objects; empty for all
 * @param showSecrets whether the values of Secrets are shown
 */
public record Inspection(
    Store store,
    Question question,
    String keys,
    String namespace,
    Output output,
    boolean showSecrets) {

  /** Where the store is. */
  public sealed interface Store {
    /** Servers of one store, of which one has to answer. */
    record Served(List<LiveSource> servers) implements Store {
      public Served {
        servers = List.copyOf(servers);
      }
    }

    /** A database. */
    record InDatabase(Endpoint endpoint) implements Store {}
  }

  /** What is asked. */
  public sealed interface Question {
    /** The changes between two moments. */
    record History(Moment since, Moment until) implements Question {}

    /** The state at a moment. */
    record State(Moment at) implements Question {}

    /** What was deleted between two moments. */
    record Deleted(Moment since, Moment until) implements Question {}
  }

  /** How to print it. */
  public enum Output {
    /** For people to read. */
    TEXT,
    /** Objects of Kubernetes as documents of YAML. */
    YAML,
    /** One JSON object a line for each row. */
    JSON,
    /** For {@code kubectl apply}. */
    MANIFEST
  }
}
