package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The size of each key owner at the time when the store approached its quota. The sizes are stored
 * in a meta row, so that all instances measure growth from the same baseline, even after a restart.
 * Only the sequencer thread uses this class, except for {@link #committed}.
 *
 * <p>{@link #rollback} undoes any change since the last {@link #commit}.
 */
public final class Baseline {
  public static final String BUCKET = "quota";

  static final ByteString ID = ByteString.copyFromUtf8("baseline");

  private static final Logger log = LoggerFactory.getLogger(Baseline.class);

  private @Nullable Usage usage;
  private volatile @Nullable Usage committed;

  /** Returns the current baseline, or null while the store has plenty of free space. */
  @Nullable Usage current() {
    return usage;
  }

  @Nullable Usage committed() {
    return committed;
  }

  /**
   * Sets the baseline from the content of its meta row. A null content means that the row was
   * removed.
   */
  public void set(@Nullable ByteString blob) {
    try {
      usage = blob == null ? null : Usage.decode(blob);
    } catch (InvalidProtocolBufferException e) {
      log.warn("the stored quota baseline is unreadable; a new one will be recorded");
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
