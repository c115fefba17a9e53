package dev.rowan.base.memory;

import java.util.Locale;

/**
 * A use of the {@link MemoryPool}. Shares are in thousandths of the pool's part, on or off the
 * heap. The guaranteed shares of the heap add up to a fifth, and the rest is the limit of the
 * index.
 */
public enum Account {
  /** The key index and the leases. */
  INDEX(Kind.LASTING, 0, 0, 1000),
  /** The latest values. The cache yields to all other accounts, so its usage isn't recorded. */
  CACHE(Kind.TEMPORARY, 5, 0, 1000),
  /** The part of the failover replay buffer that is on the heap. */
  REPLAY(Kind.LASTING, 10, 0, 1000),
  CONNECTIONS(Kind.LASTING, 0, 0, 1000),
  /** Open gRPC calls. The smallest minimum is enough for kube-apiserver's watches. */
  CALLS(Kind.LASTING, 30, 2 << 20, 1000),
  WATCHERS(Kind.LASTING, 5, 256 << 10, 250),
  /** Writes that wait for their commit, for the leader or for a mirror's source. */
  QUEUES(Kind.TEMPORARY, 25, 0, 1000),
  /** Revisions until they are published. The smallest minimum fits a lease of Events. */
  BATCHES(Kind.TEMPORARY, 40, 2 << 20, 1000),
  /** Published changes that wait for the watch hub. */
  EVENTS(Kind.TEMPORARY, 10, 0, 250),
  /** Responses under construction. The smallest minimum fits a value of etcd's maximum size. */
  RESPONSES(Kind.TEMPORARY, 60, 5 << 20, 1000),
  /** The bodies of HTTP requests, which arrive before their client is authenticated. */
  BODIES(Kind.TEMPORARY, 5, 0, 200),
  /** Large responses in JSON, and manifests. */
  DOCUMENTS(Kind.TEMPORARY, 10, 0, 600),
  /** The ring of recently written values. */
  RECENT_VALUES(Kind.LASTING_OFF_HEAP, 0, 0, 1000),
  /** The ring of the failover replay buffer's rows. */
  REPLAY_ROWS(Kind.LASTING_OFF_HEAP, 0, 0, 1000),
  /** Requests that are still arriving. Their fragments retain up to twice their size. */
  REQUESTS(Kind.TEMPORARY_OFF_HEAP, 0, 0, 400),
  /** Responses that clients haven't read. */
  NETWORK(Kind.TEMPORARY_OFF_HEAP, 0, 18 << 20, 1000);

  /** The limit for queued writes, which is enough for 40 requests of the default maximum size. */
  private static final long QUEUE_BYTES_MAX = 96L << 20;

  private final Kind kind;
  private final int minShare;
  private final long smallestMinBytes;
  private final int maxShare;

  private enum Kind {
    LASTING,
    TEMPORARY,
    LASTING_OFF_HEAP,
    TEMPORARY_OFF_HEAP
  }

  Account(Kind kind, int minShare, long smallestMinBytes, int maxShare) {
    this.kind = kind;
    this.minShare = minShare;
    this.smallestMinBytes = smallestMinBytes;
    this.maxShare = maxShare;
  }

  /** Returns whether the memory comes back within seconds, so that it is worth waiting for. */
  public boolean isTemporary() {
    return kind == Kind.TEMPORARY || kind == Kind.TEMPORARY_OFF_HEAP;
  }

  public boolean isOnHeap() {
    return kind == Kind.LASTING || kind == Kind.TEMPORARY;
  }

  /** Returns the name in metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  long minBytes(long capacity) {
    return Math.clamp(smallestMinBytes, capacity * minShare / 1000, capacity);
  }

  long maxBytes(long capacity) {
    return Math.min(capacity * maxShare / 1000, this == QUEUES ? QUEUE_BYTES_MAX : capacity);
  }
}
