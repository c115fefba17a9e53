package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sizes of the owners when the store came near its quota. A meta row holds them, so that all
 * instances and later starts measure growth from the same sizes. Used by the sequencer's thread
 * alone, except {@link #committed}.
 *
 * <p>{@link #rollback} undoes a change since the last {@link #commit}.
 */
public final class Baseline {
  public static final String BUCKET = "quota";

  static final ByteString ID = ByteString.copyFromUtf8("baseline");

  private static final Logger log = LoggerFactory.getLogger(Baseline.class);

  private @Nullable Usage usage;
  private volatile @Nullable Usage committed;

  /** Null while the store has enough room. */
  @Nullable Usage current() {
    return usage;
  }

  @Nullable Usage committed() {
    return committed;
  }

  /** Takes the content of the meta row; null if it is removed. */
  public void set(@Nullable ByteString blob) {
    try {
      usage = blob == null ? null : Usage.decode(blob);
    } catch (InvalidProtocolBufferException e) {
      log.warn("the quota's baseline is unreadable, and is recorded again");
      usage = null;
    }
  }

  public void commit() {
    committed = usage;
  }

  public void rollback() {
    usage = committed;
  }
}
