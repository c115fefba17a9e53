package dev.rowan.it.faults;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A write request and the outcome that its client saw. All puts in a write use the same value,
 * which is unique to that write.
 *
 * @param effects the write's effects, in the order of the request
 * @param condition the mod revision that the first key must have, or null if the write is
 *     unconditional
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

  /** The write may or may not have committed. */
  record Unknown(String status, Duration after) implements Outcome {}

  /** Returns the value of the write's puts, or empty if the write only deletes. */
  Optional<ByteString> value() {
    return effects.stream().filter(effect -> !effect.isDeletion()).map(Effect::value).findFirst();
  }
}
