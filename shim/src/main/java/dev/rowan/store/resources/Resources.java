package dev.rowan.store.resources;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.HistoryResourcesResponse;
import dev.rowan.proto.rowanpb.Resource;
import dev.rowan.store.apply.Change;
import dev.rowan.store.host.Threads;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** Reports the size and the write rate of each resource, such as all pods. Any thread. */
public final class Resources {
  /** Most resources in one response. */
  private static final int SHOWN_MAX = 1_000;

  /** Most resources with their own metrics. Further resources share the label "other". */
  static final int LABELS_MAX = 100;

  static final String OTHER = "other";

  private final ResourceSizes sizes;
  private final ResourceWrites writes;

  /** Grows up to {@link #LABELS_MAX}, so that no counter ever decreases. */
  private final Set<ByteString> labelled = new HashSet<>();

  public Resources(ResourceSizes sizes, ResourceWrites writes) {
    this.sizes = sizes;
    this.writes = writes;
  }

  /**
   * Lists resources, the largest first.
   *
   * @param prefix lists the parts of this prefix instead; empty for all resources
   * @param readable whether the caller may read all keys with a prefix
   */
  public HistoryResourcesResponse.Builder list(ByteString prefix, Predicate<ByteString> readable) {
    ResourceSizes.Sizes measured = sizes.measured();
    HistoryResourcesResponse.Builder response =
        HistoryResourcesResponse.newBuilder().setMeasuredMs(measured.timeMillis());
    by(part -> named(part, prefix), measured).values().stream()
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

  /** The prefix under which a counted part is listed. */
  private static ByteString named(ByteString part, ByteString prefix) {
    if (prefix.isEmpty() || !part.startsWith(prefix)) {
      return part.substring(0, ResourceName.length(part));
    }
    int end = ResourceName.afterSlash(part, prefix.size());
    return part.substring(0, end == 0 ? prefix.size() : end);
  }

  /** Adds up the counted parts under new names. */
  private Map<ByteString, Resource.Builder> by(
      Function<ByteString, ByteString> name, ResourceSizes.Sizes measured) {
    Map<ByteString, Resource.Builder> resources = new HashMap<>();
    Function<ByteString, Resource.Builder> of =
        part ->
            resources.computeIfAbsent(
                name.apply(part), prefix -> Resource.newBuilder().setPrefix(prefix));
    measured
        .parts()
        .forEach((part, total) -> {
          Resource.Builder resource = of.apply(part);
          resource.setKeys(resource.getKeys() + total.keys());
          resource.setBytes(resource.getBytes() + total.bytes());
        });
    writes.forEach((part, count) -> {
      Resource.Builder resource = of.apply(part);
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
        by(part -> label(part.substring(0, ResourceName.length(part)), shown), sizes.measured());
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

  /** Starts to count in the background. */
  public void start(Threads threads) {
    threads.every(ResourceSizes.PERIOD, sizes::check);
    threads.every(ResourceWrites.PERIOD, writes::sample);
  }
}
