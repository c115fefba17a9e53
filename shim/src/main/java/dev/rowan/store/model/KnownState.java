package dev.rowan.store.model;

import dev.rowan.dialects.Head;
import org.jspecify.annotations.Nullable;

/**
 * A state that a store has had, according to a record outside its database.
 *
 * @param head null if the log is already known to lack the state
 * @param epoch the number of the store's {@link Epoch} then; 0 if it is unknown
 * @param owner whether the store decided its own writes then, instead of following another one
 * @param timeMillis when the state was current, since 1970
 * @param source names the record, for messages
 */
public record KnownState(
    long revision,
    @Nullable Head head,
    long epoch,
    boolean owner,
    long timeMillis,
    String source) {}
