package dev.rowan.store.read;

import com.google.protobuf.ByteString;
import dev.rowan.base.memory.NoMemory;
import dev.rowan.store.host.Clock;
import dev.rowan.store.model.ResourceName;
import dev.rowan.support.Throttle;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs and remembers the reads that can never fit in memory, because their client may retry forever
 * without telling anyone. Thread-safe.
 */
public final class RefusedReads {

  private static final Logger log = LoggerFactory.getLogger(RefusedReads.class);

  private final Throttle warnings = new Throttle(Duration.ofMinutes(1));
  private final Clock clock;
  private volatile @Nullable Refusal latest;

  /** A refused read of a resource, whose prefix is empty if it is unknown. */
  public record Refusal(ByteString resource, long bytes, long millis) {}

  public RefusedReads(Clock clock) {
    this.clock = clock;
  }

  void note(ByteString key, NoMemory shortage) {
    if (shortage.temporary()) {
      return;
    }
    ByteString resource = key.substring(0, ResourceName.length(key));
    latest = new Refusal(resource, shortage.bytes(), clock.millis());
    if (warnings.tryAcquire()) {
      log.atWarn()
          .addKeyValue("resource", resource.toStringUtf8())
          .addKeyValue("error", shortage.getStatus().getDescription())
          .log(
              "refused a read that needs too much memory. Read in pages, or give the server more memory");
    }
  }

  public @Nullable Refusal latest() {
    return latest;
  }
}
