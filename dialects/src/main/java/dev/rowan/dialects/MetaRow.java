package dev.rowan.dialects;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A piece of replicated state that isn't a key, such as a lease, a user or an alarm.
 *
 * @param bucket the kind of state, such as {@code lease}
 * @param id the row's key within the bucket
 * @param blob the row's content; null if the row was removed. Removed rows are retained for a
 *     while, so that other instances learn of the removal
 */
public record MetaRow(String bucket, ByteString id, @Nullable ByteString blob) {}
