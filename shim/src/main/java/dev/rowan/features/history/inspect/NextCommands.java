package dev.rowan.features.history.inspect;

import dev.rowan.features.history.kubernetes.Shell;
import dev.rowan.proto.rowanpb.ManifestEntry;
import dev.rowan.proto.rowanpb.ManifestEntry.Fate;
import dev.rowan.proto.rowanpb.Moment;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects the commands that the operator must run to complete an undelete, in the required order.
 * Not thread-safe.
 */
final class NextCommands {
  private final Inspection inspection;
  private final List<String> patches = new ArrayList<>();

  /** The keys that can't be restored from a manifest. */
  private final Set<String> unreadable = new TreeSet<>();

  private boolean creates;

  NextCommands(Inspection inspection) {
    this.inspection = inspection;
  }

  void add(ManifestEntry entry) {
    patches.addAll(entry.getCommandsList());
    creates |= entry.getFate() == Fate.INCLUDED;
    if (entry.getFate() == Fate.UNREADABLE) {
      unreadable.add(entry.getKey().toStringUtf8());
    }
  }

  /**
   * Prints the commands, if there are any.
   *
   * @param deleted the deletion of the inspected namespace, or null if there was none
   */
  void print(@Nullable DeletedNamespace deleted, Consumer<String> notes) {
    List<String> commands = new ArrayList<>(patches);
    // Suggest restoring a whole prefix only if the namespace was deleted. Otherwise the user may
    // not want every key under the prefix.
    boolean whole = deleted != null && inspection.names().text().isEmpty();
    unreadable.stream()
        .map(key -> whole && isInNamespace(key) ? key.substring(0, key.lastIndexOf('/') + 1) : key)
        .distinct()
        .forEach(keys -> commands.add(undelete(keys, deleted)));
    if (creates && inspection.query() instanceof Inspection.Query.Deleted deletions) {
      commands.add(ownership(deletions) + " | kubectl replace -f -");
    }
    if (!commands.isEmpty()) {
      notes.accept(
          (creates ? "apply the manifests with kubectl apply --server-side. Then run" : "run")
              + ":"
              + VisibleText.list(commands));
    }
  }

  private boolean isInNamespace(String key) {
    return key.substring(0, key.lastIndexOf('/') + 1)
        .endsWith("/" + inspection.names().namespace() + "/");
  }

  private String undelete(String keys, @Nullable DeletedNamespace deleted) {
    List<String> words = new ArrayList<>(List.of("rowan", "undelete", keys));
    if (inspection.query() instanceof Inspection.Query.State(Moment at)) {
      add("--at", at, words);
    } else if (deleted != null && keys.endsWith("/")) {
      words.add("--at=" + deleted.before());
    }
    words.add("--write");
    return withServers(words);
  }

  private String ownership(Inspection.Query.Deleted deletions) {
    KeyNames names = inspection.names();
    List<String> words = new ArrayList<>(List.of("rowan", "deleted"));
    if (!names.text().isEmpty()) {
      words.add(names.text());
    }
    if (!names.namespace().isEmpty()) {
      words.add("--namespace=" + names.namespace());
    }
    if (!names.etcdPrefix().equals(KeyNames.REGISTRY)) {
      words.add("--etcd-prefix=" + names.etcdPrefix());
    }
    add("--since", deletions.since(), words);
    add("--until", deletions.until(), words);
    words.addAll(List.of("--output=ownership", "--show-secrets"));
    return withServers(words);
  }

  private static void add(String flag, Moment moment, List<String> words) {
    if (moment.getRevision() > 0) {
      words.add(flag + "=" + moment.getRevision());
    } else if (moment.getTimeMs() > 0) {
      words.add(flag + "=" + Instant.ofEpochMilli(moment.getTimeMs()));
    }
  }

  private String withServers(List<String> words) {
    if (inspection.store() instanceof Inspection.Store.Served served) {
      words.addAll(served.flags());
    } else {
      // The store was read directly from its database, so the user must fill in the server's
      // address. Without --endpoints, the suggested command would go to
      // the default server, which may serve a different store.
      words.add("--endpoints=SERVER");
    }
    return Shell.line(words);
  }
}
