package dev.rowan.store.cluster;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Identity;
import dev.rowan.store.model.Leadership;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Leadership among the instances that share a database. The instance that joined first leads until
 * it ends. Everything that an instance has read from the log is committed and applied.
 */
public final class InstanceLeadership implements Leadership {
  /** There is always a leader. Changes of the leader aren't counted. */
  private static final Seen SEEN = new Seen(1, 0);

  private final Identity identity;
  private final Instances instances;
  private final LongSupplier position;

  /**
   * Makes the leadership of one instance.
   *
   * @param position up to which this instance has read the log
   */
  public InstanceLeadership(Identity identity, Instances instances, LongSupplier position) {
    this.identity = identity;
    this.instances = instances;
    this.position = position;
  }

  @Override
  public Place place() {
    long applied = position.getAsLong();
    return new Place(identity.term(), instances.leaderId(), false, applied, applied);
  }

  @Override
  public boolean leads() {
    return instances.leads();
  }

  @Override
  public Seen seen() {
    return SEEN;
  }

  /** Leadership can't move, so the only valid target is the leader itself. */
  @Override
  public CompletableFuture<Void> moveTo(long memberId) {
    if (!instances.leads()) {
      return CompletableFuture.failedFuture(EtcdError.NOT_LEADER.exception());
    }
    return memberId == identity.memberId()
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.failedFuture(EtcdError.BAD_TRANSFEREE.exception());
  }
}
