package dev.rowan.it.faults;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One write request, and the outcome that its client saw. All puts of a write have the same value,
 * which no other write has.
 *
 * @param effects in the order of the request
 * @param condition the required mod revision of the first key; null if there is no condition
 */
record Write(List<Effect> effects, @Nullable Long condition, Outcome outcome) {
  /** The outcome that the client saw. */
  sealed interface Outcome {}

  /** The write committed at this revision. */
  record Acknowledged(long revision) implements Outcome {}

  /**
   * The write had no effect: a compare failed, there was nothing to delete, the store was full, or
   * the connection was refused.
   */
  record Rejected(String reason) implements Outcome {}

  /** The write may have committed. */
  record Unknown(String status, Duration after) implements Outcome {}

  /** The value of the write's puts; empty if it only deletes. */
  Optional<ByteString> value() {
    return effects.stream().filter(effect -> !effect.isDeletion()).map(Effect::value).findFirst();
  }
}
