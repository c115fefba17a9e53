package dev.rowan.store.model;

import dev.rowan.dialects.Head;
import org.jspecify.annotations.Nullable;

/**
 * A state that a store is known to have reached, according to a record kept outside its database.
 *
 * @param head the log head in that state, or null if the log is already known not to contain the
 *     state
 * @param epoch the number of the store's {@link Epoch} at that time, or 0 if it is unknown
 * @param owner whether the store accepted writes itself at that time, instead of mirroring another
 *     store
 * @param timeMillis when the state was current, in milliseconds since the Unix epoch
 * @param source the name of the external record that reported this state, for use in messages
 */
public record KnownState(
    long revision,
    @Nullable Head head,
    long epoch,
    boolean owner,
    long timeMillis,
    String source) {}
