package dev.rowan.store.resources;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.HistoryResourcesResponse;
import dev.rowan.proto.rowanpb.Resource;
import dev.rowan.store.apply.Change;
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

/** Reports the size and the write rate of each resource, such as all pods. Any thread. */
public final class Resources {
  /** Most resources in one response. */
  private static final int SHOWN_MAX = 1_000;

  /** Most resources with their own metrics. Further resources share the label "other". */
  static final int LABELS_MAX = 100;

  static final String OTHER = "other";

  private final KeyIndex index;
  private final ResourceWrites writes = new ResourceWrites();

  /** Grows up to {@link #LABELS_MAX}, so that no counter ever decreases. */
  private final Set<ByteString> labelled = new HashSet<>();

  public Resources(KeyIndex index) {
    this.index = index;
  }

  /**
   * Lists resources, the largest first.
   *
   * @param prefix lists the parts of this prefix instead; empty for all resources
   * @param readable whether the caller may read all keys with a prefix
   */
  public HistoryResourcesResponse.Builder list(ByteString prefix, Predicate<ByteString> readable) {
    HistoryResourcesResponse.Builder response =
        HistoryResourcesResponse.newBuilder().setMeasuredMs(System.currentTimeMillis());
    below(prefix, UnaryOperator.identity()).values().stream()
        .filter(resource -> resource.getPrefix().startsWith(prefix))
        .filter(resource -> readable.test(resource.getPrefix()))
        .sorted(
            Comparator.comparingLong(Resource.Builder::getBytes)
                .thenComparingLong(Resource.Builder::getWrites)
                .reversed())
        .limit(SHOWN_MAX)
        .forEach(response::addResources);
    return response;
  }

  /** The prefix under which a key is listed. */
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

  /** Adds up the groups below a prefix under new names. */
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
   * The resources for the metrics. Their prefixes become labels, so their number is limited.
   *
   * @param shown whether a prefix may be a label; the rest count as "other"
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

  /** Counts the changes of a commit. Runs on the sequencer's thread. */
  public void committed(List<Change> changes) {
    writes.committed(changes);
  }

  /** Starts to sample the write rates. */
  public void start(Threads threads) {
    threads.every(ResourceWrites.PERIOD, writes::sample);
  }
}
