package dev.rowan.features.history.inspect;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.features.history.inspect.KeyNames.Keys;
import dev.rowan.features.history.kubernetes.ResourcePaths;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.KeyFilter;
import dev.rowan.proto.rowanpb.ValueForm;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tries each possible interpretation of a name from the command line. If nothing is found, the
 * error explains whether the name wasn't recognized or the key didn't exist. Not thread-safe.
 */
final class KeySearch {
  private static final String DEFINITIONS = "apiextensions.k8s.io/customresourcedefinitions/";

  /** The maximum number of result pages to read when looking for similar keys to suggest. */
  private static final int PAGES_MAX = 30;

  /** The maximum number of keys that an error message suggests. */
  private static final int NAMED_MAX = 5;

  private final HistorySource source;
  private final KeyNames names;
  private final List<Keys> searched = new ArrayList<>();

  /** The storage paths of the resource; empty if Rowan doesn't know the resource. */
  private List<String> paths = List.of();

  /**
   * Runs a command on one candidate range of keys. Returns false if it finds nothing in that range.
   */
  interface Attempt {
    boolean run(Keys keys) throws CommandException;
  }

  KeySearch(HistorySource source, KeyNames names) {
    this.source = source;
    this.names = names;
  }

  /**
   * Tries each candidate range in turn until one yields a result. Returns false if none does.
   *
   * @param prefix whether to treat the name as a prefix even if it doesn't end with a slash
   */
  boolean find(boolean prefix, Attempt attempt) throws CommandException {
    List<CommandException> denials = new ArrayList<>();
    if (tryEach(names.candidateRanges(prefix), attempt, denials)) {
      return true;
    }
    String builtIn = names.builtInPath();
    if (builtIn != null) {
      paths = List.of(builtIn);
    } else if (names.isRelative()) {
      paths = customPaths(ResourcePaths.Name.of(names.resource()));
      for (String path : paths) {
        if (tryEach(names.candidateRangesUnder(path, prefix), attempt, denials)) {
          return true;
        }
      }
    }
    if (searched.isEmpty()) {
      throw denials.getLast();
    }
    return false;
  }

  private boolean tryEach(List<Keys> candidates, Attempt attempt, List<CommandException> denials)
      throws CommandException {
    for (Keys keys : candidates) {
      try {
        if (!searched.contains(keys)) {
          if (attempt.run(keys)) {
            return true;
          }
          searched.add(keys);
        }
      } catch (CommandException e) {
        requireDenied(e);
        // The search continues after a permission error, because the user may be allowed to read
        // another candidate range.
        denials.add(e);
      }
    }
    return false;
  }

  private static void requireDenied(CommandException e) throws CommandException {
    if (Status.fromThrowable(e).getCode() != Status.Code.PERMISSION_DENIED) {
      throw e;
    }
  }

  /**
   * Finds the storage paths of a custom resource by searching the CustomResourceDefinitions,
   * including deleted ones.
   */
  private List<String> customPaths(ResourcePaths.Name name) throws CommandException {
    String directory = names.etcdPrefix() + DEFINITIONS;
    Map<String, HistoryRow> definitions = new TreeMap<>();
    for (HistoryRow row : changes(Keys.of(directory, true), KeyFilter.getDefaultInstance())) {
      String definition = HistoryPages.name(row).substring(directory.length());
      if (definition.contains(".")
          && (name.group().isEmpty() || definition.endsWith("." + name.group()))) {
        definitions.putIfAbsent(definition, row);
      }
    }
    Set<String> plurals = Set.copyOf(List.of(name.word(), ResourcePaths.plural(name.word())));
    List<String> found =
        definitions.keySet().stream()
            .filter(definition -> plurals.contains(ResourcePaths.Name.of(definition).word()))
            .collect(Collectors.toCollection(ArrayList::new));
    // CRDs are large, so their singular names, kinds and short names are read only if no plural
    // name matches.
    for (Map.Entry<String, HistoryRow> each : definitions.entrySet()) {
      if (found.isEmpty() && otherNames(each.getValue()).contains(name.word())) {
        found.add(each.getKey());
      }
    }
    return found.stream().map(each -> each.replaceFirst("([^.]*)\\.(.*)", "$2/$1")).toList();
  }

  /**
   * Returns the singular name, the kind and the short names of a CustomResourceDefinition, in lower
   * case.
   */
  private Set<String> otherNames(HistoryRow definition) throws CommandException {
    HistoryChangesRequest.Builder newest =
        HistoryChangesRequest.newBuilder().setKey(definition.getKv().getKey()).setLimit(1);
    Set<String> all = new HashSet<>();
    for (HistoryRow row : source.changes(newest.setForm(ValueForm.TEXT).build()).getRowsList()) {
      all.addAll(ResourcePaths.namesIn(row.getText()));
    }
    return all;
  }

  /** Describes the keys that were searched and their namespace, for use in a message. */
  String searched() {
    return String.join(" or ", searched.stream().map(Keys::name).toList())
        + (names.namespace().isEmpty() ? "" : " in namespace " + names.namespace());
  }

  /** Returns whether any of the searched keys has existed at any time in the retained history. */
  private boolean isKnown() throws CommandException {
    KeyFilter filter = KeyFilter.newBuilder().setNamespace(names.namespace()).build();
    for (Keys keys : searched) {
      if (!changes(keys, filter, 1).isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Creates the error for a search that found nothing.
   *
   * @param understood the message to use if the name appears to be correct
   * @param doubtful the message to use if the name may be wrong; a hint is appended to it
   */
  CommandException notFoundError(String understood, String doubtful) throws CommandException {
    String hint = isKnown() ? "" : hint();
    return new CommandException(
        VisibleText.of(hint.isEmpty() ? understood : doubtful + ". " + hint));
  }

  private String hint() throws CommandException {
    if (!names.isRelative() && !names.text().isEmpty()) {
      return "";
    }
    String namespace = names.namespace().isEmpty() ? "kube-system" : names.namespace();
    Set<String> prefixes = prefixesWith(namespace);
    if (!prefixes.isEmpty() && !prefixes.contains(names.etcdPrefix())) {
      return "kube-apiserver stores its objects elsewhere: add --etcd-prefix "
          + String.join(" or ", prefixes);
    }
    if (names.isRelative() && paths.isEmpty()) {
      return ("Rowan doesn't know a Kubernetes resource \"%s\" either: use a name that kubectl "
              + "get accepts, or a full key")
          .formatted(names.resource());
    }
    if (prefixes.isEmpty() && !names.namespace().isEmpty()) {
      return "Rowan doesn't know this namespace: check its name";
    }
    Set<String> keysWithSameName = keysWithSameName();
    if (searched.stream().anyMatch(keys -> keysWithSameName.contains(keys.name()))) {
      return "That key is outside the namespace: omit --namespace";
    }
    return keysWithSameName.isEmpty()
        ? ""
        : "These keys have that name: " + String.join(", ", keysWithSameName);
  }

  /** Returns the values of --etcd-prefix under which the namespace has existed. */
  private Set<String> prefixesWith(String namespace) throws CommandException {
    String ending = "namespaces/" + namespace;
    return keysEndingWith(new Keys("", KeyRange.NO_END, KeyRange.NO_END), "/" + ending)
        .map(key -> key.substring(0, key.length() - ending.length()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the keys of objects with the same resource and name in other namespaces. */
  private Set<String> keysWithSameName() throws CommandException {
    Set<String> keys = new TreeSet<>();
    String text = names.text();
    for (String path : text.contains("/") && !text.endsWith("/") ? paths : List.<String>of()) {
      keysEndingWith(
              Keys.of(names.etcdPrefix() + path + "/", true), text.substring(text.lastIndexOf('/')))
          .limit(NAMED_MAX)
          .forEach(keys::add);
    }
    return keys;
  }

  private Stream<String> keysEndingWith(Keys range, String ending) throws CommandException {
    KeyFilter filter =
        KeyFilter.newBuilder().setContaining(ByteString.copyFromUtf8(ending)).build();
    return changes(range, filter).stream()
        .map(HistoryPages::name)
        .filter(key -> key.endsWith(ending))
        .distinct();
  }

  private List<HistoryRow> changes(Keys keys, KeyFilter filter) throws CommandException {
    return changes(keys, filter, Integer.MAX_VALUE);
  }

  /**
   * Returns the most recent changes, without their values. The list is empty if the user isn't
   * allowed to read the keys.
   */
  private List<HistoryRow> changes(Keys keys, KeyFilter filter, int enough)
      throws CommandException {
    HistoryChangesRequest.Builder request =
        HistoryChangesRequest.newBuilder()
            .setKey(keys.key())
            .setRangeEnd(keys.rangeEnd())
            .setFilter(filter);
    List<HistoryRow> rows = new ArrayList<>();
    try {
      for (int pages = 0; pages < PAGES_MAX && rows.size() < enough; pages++) {
        HistoryChangesResponse page = source.changes(request.setLimit(enough).build());
        rows.addAll(page.getRowsList());
        if (!page.getMore()) {
          break;
        }
        request.setBeforeRevision(page.getBeforeRevision()).setBeforeKey(page.getBeforeKey());
      }
    } catch (CommandException e) {
      requireDenied(e);
    }
    return rows;
  }
}
