package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.store.index.Measure;
import java.util.HashMap;
import java.util.Map;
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

  /** A bucket of its own, because earlier versions take any row of the other for their baseline. */
  public static final String MEMORY_BUCKET = "quota-memory";

  static final ByteString ID = ByteString.copyFromUtf8("baseline");

  private static final Logger log = LoggerFactory.getLogger(Baseline.class);

  /** The maps are replaced rather than changed. */
  private Map<Measure, Usage> usage = Map.of();

  private volatile Map<Measure, Usage> committed = Map.of();

  static String bucket(Measure measure) {
    return measure == Measure.STORAGE ? BUCKET : MEMORY_BUCKET;
  }

  /** Returns the current baseline, or null while the store has plenty of free space. */
  @Nullable Usage current(Measure measure) {
    return usage.get(measure);
  }

  @Nullable Usage committed(Measure measure) {
    return committed.get(measure);
  }

  /**
   * Sets a baseline from the content of its meta row. A null content means that the row was
   * removed.
   */
  public void set(Measure measure, @Nullable ByteString blob) {
    usage = new HashMap<>(usage);
    usage.remove(measure);
    try {
      if (blob != null) {
        usage.put(measure, Usage.decode(blob));
      }
    } catch (InvalidProtocolBufferException e) {
      log.warn("the stored quota baseline is unreadable; a new one will be recorded");
    }
  }

  public void clear() {
    usage = Map.of();
  }

  public void commit() {
    committed = usage;
  }

  public void rollback() {
    usage = committed;
  }
}
