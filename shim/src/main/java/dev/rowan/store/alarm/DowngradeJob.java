package dev.rowan.store.alarm;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The downgrade in progress, if there is one: a version that a client requested and nobody
 * cancelled (M-8). It changes only what Rowan reports. Used by the sequencer's thread alone, except
 * {@link #committedTarget}.
 *
 * <p>{@link #rollback} undoes a change since the last {@link #commit}.
 */
public final class DowngradeJob {
  /** The meta bucket of the target. */
  public static final String BUCKET = "downgrade";

  public static final ByteString ID = ByteString.copyFromUtf8("target");

  private @Nullable String target;
  private volatile @Nullable String committedTarget;

  /** The version to downgrade to, such as 3.6.0; null if there is no job. */
  public @Nullable String target() {
    return target;
  }

  /** The target that is durable. Any thread. */
  public @Nullable String committedTarget() {
    return committedTarget;
  }

  /** Starts a job, or cancels it if the target is null. */
  public void set(@Nullable String newTarget) {
    target = newTarget;
  }

  public void commit() {
    committedTarget = target;
  }

  public void rollback() {
    target = committedTarget;
  }
}
