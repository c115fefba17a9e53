package dev.rowan.dialects.server;

import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.failover.BatchRange;
import dev.rowan.dialects.failover.Primary;
import java.util.List;

/**
 * A transaction that appends to the log on a database server.
 *
 * @param batch the batch to append. When several lost batches are appended again after a failover,
 *     it has the first batch's head and the rows of all batches
 * @param laterHeads the heads of the remaining batches in that case, and otherwise empty
 * @param skipsRevisions whether the batch advances the revision without adding rows
 * @param fingerprint the fingerprint of the only server that may accept the append; see {@link
 *     Primary}
 */
public record Append(Batch batch, List<Head> laterHeads, boolean skipsRevisions, long fingerprint) {
  static Append of(BatchRange span, long timeMillis, Primary primary) {
    Head first = span.heads().getFirst();
    Batch batch =
        new Batch(
            first.token(),
            span.from().position(),
            span.from().token(),
            first.revision(),
            first.compactRevision(),
            span.rows(),
            span.meta(),
            timeMillis);
    return new Append(
        batch, span.heads().subList(1, span.heads().size()), false, primary.fingerprint());
  }
}
