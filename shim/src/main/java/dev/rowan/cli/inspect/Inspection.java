package dev.rowan.cli.inspect;

import dev.rowan.backup.transfer.LiveSource;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.rowanpb.Moment;
import java.util.List;

/**
 * A command's request to the history.
 *
 * @param showSecrets whether the values of Secrets are shown
 */
public record Inspection(
    Store store, Question question, KeyNames names, Output output, boolean showSecrets) {

  /** Where the store is. */
  public sealed interface Store {
    /**
     * The servers of one store. One of them must be reachable.
     *
     * @param flags name them in a later command
     */
    record Served(List<LiveSource> servers, List<String> flags) implements Store {
      public Served {
        flags = List.copyOf(flags);
        servers = List.copyOf(servers);
      }
    }

    /** A database. */
    record InDatabase(Endpoint endpoint) implements Store {}
  }

  /** The kind of request. */
  public sealed interface Question {
    /** The changes between two moments. */
    record History(Moment since, Moment until) implements Question {}

    /** The state at a moment. */
    record State(Moment at) implements Question {}

    /** The deletions between two moments. */
    record Deleted(Moment since, Moment until) implements Question {}
  }

  /** The output format. */
  public enum Output {
    /** For people to read. */
    TEXT,
    /** Kubernetes objects as YAML documents. */
    YAML,
    /** One line of JSON for each row. */
    JSON,
    /** For {@code kubectl apply}. */
    MANIFEST,
    /** For {@code kubectl replace}: objects that are back, with their owners and field managers. */
    OWNERSHIP;

    boolean isForKubectl() {
      return this == MANIFEST || this == OWNERSHIP;
    }
  }
}
