package dev.rowan.store.alarm;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The target version of the downgrade in progress, if there is one (M-8). A downgrade changes what
 * Rowan reports to clients, but not how it behaves. Only the sequencer's thread may use this class,
 * except for {@link #committedTarget}.
 *
 * <p>{@link #rollback} undoes any change since the last {@link #commit}.
 */
public final class DowngradeJob {
  /** The meta bucket that stores the target version. */
  public static final String BUCKET = "downgrade";

  public static final ByteString ID = ByteString.copyFromUtf8("target");

  private @Nullable String target;
  private volatile @Nullable String committedTarget;

  /** Returns the version to downgrade to, such as 3.6.0, or null if no downgrade is in progress. */
  public @Nullable String target() {
    return target;
  }

  /** Returns the durable target version. May be called from any thread. */
  public @Nullable String committedTarget() {
    return committedTarget;
  }

  /** Starts a downgrade, or cancels it if the target is null. */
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
