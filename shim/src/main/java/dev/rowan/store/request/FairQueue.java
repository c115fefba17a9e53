package dev.rowan.store.request;

import com.google.protobuf.ByteString;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.base.memory.MemoryPool;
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
 * A bounded queue that shares throughput, measured in bytes, fairly among resources and among the
 * namespaces of each resource (self-clocked fair queueing). The items of one namespace stay in
 * order. Not thread-safe.
 *
 * <pre>
 * queued    reports/team-a: 600 puts of 100 kB      leases/kube-node-lease: 5 puts of 500 bytes
 * order     the 5 leases first, because together they cost less than one report; then the reports
 * if full   the newest report is rejected, even if a lease was added last
 * </pre>
 *
 * <p>Only requests that are in flight at the same time are reordered, and etcd guarantees no order
 * for such requests. If fairness is disabled, all items belong to a single first-in, first-out
 * flow.
 */
public final class FairQueue<T extends QueuedWork> {
  /**
   * A fixed cost in bytes that is added to each item, so that a flood of tiny items is also limited
   * to its fair share.
   */
  private static final int ITEM_BYTES = 1024;

  /**
   * The queue is considered contended until this many consecutive writes have gone to the same key
   * owner.
   */
  private static final int CONTENDED_WRITES = 1024;

  // These flow names can't collide with a resource prefix, because they don't end with a slash.
  private static final ByteString WITHOUT_KEY = ByteString.copyFromUtf8("server");
  private static final ByteString FORWARDED = ByteString.copyFromUtf8("forwarded");

  private final int itemsMax;
  private final MemoryPool memory;
  private final boolean fair;
  private final Flow root = new Flow(WITHOUT_KEY, 0);
  private int size;
  private long bytes;
  private long flowsCreated;
  private @Nullable ByteString lastOwner;
  private int contended;

  /**
   * The queued work under one name. A namespace's flow contains items; the root flow and the
   * resource flows contain child flows.
   */
  private final class Flow {
    final ByteString name;
    final long arrival = flowsCreated++;
    final Deque<T> items = new ArrayDeque<>();
    final Map<ByteString, Flow> children = new HashMap<>();
    final PriorityQueue<Flow> turns =
        new PriorityQueue<>(
            Comparator.<Flow>comparingLong(flow -> flow.due)
                .thenComparingLong(flow -> flow.arrival));

    /** The total cost of the queued items. */
    long cost;

    /** The time, on the parent's virtual clock, at which this flow is next served. */
    long due;

    /** The virtual time at which a child flow was last served. */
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

    /**
     * Removes the newest item from the namespace with the highest queued cost, within the resource
     * with the highest queued cost.
     */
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

    void removeIf(Predicate<T> filter) {
      items.removeIf(item -> filter.test(item) && subtractFromTotals(item));
      turns.forEach(child -> child.removeIf(filter));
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
   * Creates an empty queue.
   *
   * @param memory limits the total size of the items, but one is accepted if no bytes are queued
   */
  public FairQueue(int itemsMax, MemoryPool memory, boolean fair) {
    this.itemsMax = itemsMax;
    this.memory = memory;
    this.fair = fair;
  }

  private static long cost(QueuedWork item) {
    return (long) ITEM_BYTES + item.sizeBytes();
  }

  /**
   * Adds an item, and returns the items that were evicted to stay within the limits. These may
   * include the new item.
   */
  public List<T> offer(T item) {
    boolean alone = bytes == 0;
    flowOf(item).items.addLast(item);
    List<T> rejected = List.of();
    while ((size > itemsMax || (!alone && memory.free(Account.QUEUES) < 0))
        && !rejected.contains(item)) {
      rejected = rejected.isEmpty() ? new ArrayList<>() : rejected;
      rejected.add(root.removeCostliest());
      subtractFromTotals(rejected.getLast());
    }
    return rejected;
  }

  /** Requeues an item ahead of the other items in its flow, even if the queue is full. */
  public void putBack(T item) {
    flowOf(item).items.addFirst(item);
  }

  /** Adds a new item's size to the totals, and returns the flow that the item belongs in. */
  private Flow flowOf(T item) {
    size++;
    bytes += item.sizeBytes();
    memory.add(Account.QUEUES, HeapCost.ofArray(item.sizeBytes()));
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
      // Forwarded commands share one flow, because the follower has already ordered them. The
      // follower also gets a single response for all of them, so one command stuck behind a flood
      // would delay the rest.
      resource = FORWARDED;
      namespace = FORWARDED;
    }
    Flow flow = root.child(resource, cost(item)).child(namespace, cost(item));
    flow.cost += cost(item);
    return flow;
  }

  private boolean subtractFromTotals(T item) {
    size--;
    bytes -= item.sizeBytes();
    memory.add(Account.QUEUES, -HeapCost.ofArray(item.sizeBytes()));
    return true;
  }

  /** Returns the next item to be served, or null if the queue is empty. */
  public @Nullable T peek() {
    return size == 0 ? null : root.first();
  }

  /** Removes and returns the next item to be served, or returns null if the queue is empty. */
  public @Nullable T poll() {
    if (size == 0) {
      return null;
    }
    T item = root.removeFirst();
    subtractFromTotals(item);
    return item;
  }

  /** Removes the matching items, and returns whether there were any. */
  public boolean removeIf(Predicate<T> filter) {
    int before = size;
    root.removeIf(filter);
    return size < before;
  }

  /** Removes and returns all items. Items in the same flow stay in order. */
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

  /**
   * Returns whether recent writes have gone to several key owners. If so, a large batch for one
   * owner would delay the others.
   */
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
