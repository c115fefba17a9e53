package dev.rowan.store.request;

import com.google.protobuf.ByteString;
import dev.rowan.store.model.ResourceName;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue in which resources take turns by bytes, and so do the namespaces of a resource
 * (self-clocked fair queueing). The work of one namespace stays in order. Not thread-safe.
 *
 * <pre>
 * waiting   reports/team-a: 600 puts of 100 kB      leases/kube-node-lease: 5 puts of 500 bytes
 * taken     the 5 leases, because they are complete before the first report; then reports
 * full      the newest report is rejected, even if a lease was added last
 * </pre>
 *
 * <p>Only requests that are unanswered at the same time change their order, and etcd promises no
 * order for those. Without fairness, all work is in one flow: first in, first out.
 */
public final class FairQueue<T extends Queued> {
  /** Bytes that each item counts for in addition, so that a flood of tiny items takes turns too. */
  private static final int ITEM_BYTES = 1024;

  /** The queue is contended until this many consecutive writes were of one owner. */
  private static final int CONTENDED_WRITES = 1024;

  // Neither ends with a slash, so neither is a resource.
  private static final ByteString WITHOUT_KEY = ByteString.copyFromUtf8("server");
  private static final ByteString FORWARDED = ByteString.copyFromUtf8("forwarded");

  private final int itemsMax;
  private final long bytesMax;
  private final boolean fair;
  private final Flow root = new Flow(WITHOUT_KEY, 0);
  private int size;
  private long bytes;
  private long flows;
  private @Nullable ByteString lastOwner;
  private int contended;

  /** The work below a name. A namespace has items, and the others have child flows. */
  private final class Flow {
    final ByteString name;
    final long arrival = flows++;
    final Deque<T> items = new ArrayDeque<>();
    final Map<ByteString, Flow> children = new HashMap<>();
    final PriorityQueue<Flow> turns =
        new PriorityQueue<>(
            Comparator.<Flow>comparingLong(flow -> flow.due)
                .thenComparingLong(flow -> flow.arrival));

    /** The cost of the waiting items. */
    long cost;

    /** The parent's virtual time at which this flow has its next turn. */
    long due;

    /** The virtual time of the last turn of a child. */
    long now;

    Flow(ByteString name, long due) {
      this.name = name;
      this.due = due;
    }

    Flow child(ByteString childName, long addedCost) {
      cost += addedCost;
      Flow child = children.get(childName);
      if (child == null) {
        child = new Flow(childName, now + addedCost);
        children.put(childName, child);
        turns.add(child);
      }
      return child;
    }

    T first() {
      return turns.isEmpty() ? items.getFirst() : turns.element().first();
    }

    T removeFirst() {
      Flow child = turns.poll();
      T item = child == null ? items.removeFirst() : child.removeFirst();
      cost -= cost(item);
      if (child != null) {
        now = child.due;
        child.due += cost(item);
        if (child.cost == 0) {
          children.remove(child.name);
        } else {
          turns.add(child);
        }
      }
      return item;
    }

    /** Removes the newest item of the costliest namespace of the costliest resource. */
    T removeCostliest() {
      Flow child = turns.stream().max(Comparator.comparingLong(flow -> flow.cost)).orElse(null);
      T item = child == null ? items.removeLast() : child.removeCostliest();
      cost -= cost(item);
      if (child != null && child.cost == 0) {
        children.remove(child.name);
        turns.remove(child);
      }
      return item;
    }

    void removeIf(Predicate<T> which) {
      items.removeIf(item -> which.test(item) && uncount(item));
      turns.forEach(child -> child.removeIf(which));
      turns.removeIf(child -> child.cost == 0);
      children.values().removeIf(child -> child.cost == 0);
      cost =
          items.stream().mapToLong(FairQueue::cost).sum()
              + turns.stream().mapToLong(child -> child.cost).sum();
    }

    void addTo(List<T> all) {
      all.addAll(items);
      turns.forEach(child -> child.addTo(all));
    }
  }

  /**
   * @param bytesMax a single larger item is accepted if no other bytes wait
   */
  public FairQueue(int itemsMax, long bytesMax, boolean fair) {
    this.itemsMax = itemsMax;
    this.bytesMax = bytesMax;
    this.fair = fair;
  }

  private static long cost(Queued item) {
    return (long) ITEM_BYTES + item.sizeBytes();
  }

  /** Adds an item. Returns the items for which there is no room, which may include this one. */
  public List<T> offer(T item) {
    long limit = bytes == 0 ? Long.MAX_VALUE : bytesMax;
    flowOf(item).items.addLast(item);
    List<T> rejected = List.of();
    while ((size > itemsMax || bytes > limit) && !rejected.contains(item)) {
      rejected = rejected.isEmpty() ? new ArrayList<>() : rejected;
      rejected.add(root.removeCostliest());
      uncount(rejected.getLast());
    }
    return rejected;
  }

  /** Puts an item back in front of the others of its owner, even if the queue is full. */
  public void putBack(T item) {
    flowOf(item).items.addFirst(item);
  }

  /** Counts a new item, and returns the flow to add it to. */
  private Flow flowOf(T item) {
    size++;
    bytes += item.sizeBytes();
    ByteString resource = WITHOUT_KEY;
    ByteString namespace = WITHOUT_KEY;
    ByteString key = fair ? item.key() : null;
    if (key != null) {
      resource = key.substring(0, ResourceName.length(key));
      namespace = key.substring(0, ResourceName.partLength(key, resource.size()));
      contended =
          lastOwner == null || namespace.equals(lastOwner)
              ? Math.max(0, contended - 1)
              : CONTENDED_WRITES;
      lastOwner = namespace;
    }
    if (fair && item.isForwarded()) {
      // The follower has ordered them, and gets one reply for all: none may wait behind a flood.
      resource = FORWARDED;
      namespace = FORWARDED;
    }
    Flow flow = root.child(resource, cost(item)).child(namespace, cost(item));
    flow.cost += cost(item);
    return flow;
  }

  private boolean uncount(T item) {
    size--;
    bytes -= item.sizeBytes();
    return true;
  }

  /** The item whose turn it is; null if none waits. */
  public @Nullable T peek() {
    return size == 0 ? null : root.first();
  }

  /** Removes the item whose turn it is; null if none waits. */
  public @Nullable T poll() {
    if (size == 0) {
      return null;
    }
    T item = root.removeFirst();
    uncount(item);
    return item;
  }

  /** Removes items, and returns whether there were any. */
  public boolean removeIf(Predicate<T> which) {
    int before = size;
    root.removeIf(which);
    return size < before;
  }

  /** Removes all items. Those of one owner are in order. */
  public List<T> drain() {
    List<T> all = toList();
    removeIf(_ -> true);
    return all;
  }

  public List<T> toList() {
    List<T> all = new ArrayList<>(size);
    root.addTo(all);
    return all;
  }

  /** Whether several owners have written lately, so that a large batch would delay another one. */
  public boolean isContended() {
    return contended > 0;
  }

  public int size() {
    return size;
  }

  public long bytes() {
    return bytes;
  }
}
