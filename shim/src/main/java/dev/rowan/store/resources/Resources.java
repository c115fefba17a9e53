package dev.rowan.store.resources;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.HistoryResourcesResponse;
import dev.rowan.proto.rowanpb.Resource;
import dev.rowan.store.apply.Change;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Threads;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.model.ResourceName;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Reports the size and write rate of each resource, such as pods. Thread-safe. */
public final class Resources {
  /** The maximum number of resources in one response. */
  private static final int LISTED_MAX = 1_000;

  /**
   * The maximum number of resources that get their own metric label. Additional resources share the
   * label "other".
   */
  static final int LABELS_MAX = 100;

  static final String OTHER = "other";

  private final KeyIndex index;
  private final Clock clock;
  private final ResourceWrites writes = new ResourceWrites();

  /**
   * The resources that have their own label, up to {@link #LABELS_MAX}. Resources are never removed
   * from this set, so that no counter ever decreases.
   */
  private final Set<ByteString> labelled = new HashSet<>();

  public Resources(KeyIndex index, Clock clock) {
    this.clock = clock;
    this.index = index;
  }

  /**
   * Lists the resources, largest first.
   *
   * @param prefix empty to list all resources; otherwise, the subdivisions of this prefix, such as
   *     namespaces, are listed
   * @param readable tests whether the caller may read all keys with a given prefix
   */
  public HistoryResourcesResponse.Builder list(ByteString prefix, Predicate<ByteString> readable) {
    HistoryResourcesResponse.Builder response =
        HistoryResourcesResponse.newBuilder().setMeasuredMs(clock.millis());
    below(prefix, UnaryOperator.identity()).values().stream()
        .filter(resource -> resource.getPrefix().startsWith(prefix))
        .filter(resource -> readable.test(resource.getPrefix()))
        .sorted(
            Comparator.comparingLong(Resource.Builder::getBytes)
                .thenComparingLong(Resource.Builder::getWrites)
                .reversed())
        .limit(LISTED_MAX)
        .forEach(response::addResources);
    return response;
  }

  /** Returns the prefix under which a key is listed. */
  private static ByteString group(ByteString key, ByteString prefix) {
    int resource = ResourceName.length(key);
    if (prefix.isEmpty()) {
      return key.substring(0, resource);
    }
    ByteString part = key.substring(0, ResourceName.partLength(key, resource));
    if (!part.startsWith(prefix)) {
      return key.substring(0, resource);
    }
    int end = ResourceName.afterSlash(part, prefix.size());
    return part.substring(0, end == 0 ? prefix.size() : end);
  }

  /**
   * Returns the totals for the groups under a prefix. Groups that {@code name} maps to the same
   * name are added together.
   */
  private Map<ByteString, Resource.Builder> below(
      ByteString prefix, UnaryOperator<ByteString> name) {
    Map<ByteString, Resource.Builder> resources = new HashMap<>();
    Function<ByteString, Resource.Builder> of =
        group ->
            resources.computeIfAbsent(
                name.apply(group), named -> Resource.newBuilder().setPrefix(named));
    ResourceSizes.below(prefix, index.view(), key -> group(key, prefix))
        .forEach((group, total) -> {
          Resource.Builder resource = of.apply(group);
          resource.setKeys(resource.getKeys() + total.keys());
          resource.setBytes(resource.getBytes() + total.bytes());
          resource.setOldBytes(resource.getOldBytes() + total.oldBytes());
        });
    writes.forEach((part, count) -> {
      Resource.Builder resource = of.apply(group(part, prefix));
      resource.setWrites(resource.getWrites() + count.writes());
      resource.setWritesPerSecond(resource.getWritesPerSecond() + count.rate());
    });
    return resources;
  }

  /**
   * Returns the resources to export as metrics. The number of resources is limited, because their
   * prefixes become label values.
   *
   * @param shown tests whether a prefix may be used as a label; all other prefixes are counted as
   *     "other"
   */
  public synchronized List<Resource> forMetrics(Predicate<String> shown) {
    Map<ByteString, Resource.Builder> all =
        below(ByteString.EMPTY, resource -> label(resource, shown));
    return all.values().stream().map(Resource.Builder::build).toList();
  }

  private ByteString label(ByteString prefix, Predicate<String> shown) {
    boolean named = labelled.contains(prefix) || labelled.size() < LABELS_MAX;
    if (named && prefix.isValidUtf8() && shown.test(prefix.toStringUtf8())) {
      labelled.add(prefix);
      return prefix;
    }
    return ByteString.copyFromUtf8(OTHER);
  }

  /** Counts the changes in a commit. Called on the sequencer thread. */
  public void committed(List<Change> changes) {
    writes.committed(changes);
  }

  /** Starts sampling the write rates. */
  public void start(Threads threads) {
    threads.every(ResourceWrites.PERIOD, writes::sample);
  }
}
