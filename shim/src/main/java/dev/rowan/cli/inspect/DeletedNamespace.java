package dev.rowan.cli.inspect;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.Moment;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * The last deletion of the namespace that a command names.
 *
 * @param before the last revision before the deletion began
 * @param ended whether the namespace's key was deleted
 * @param current whether nobody had created the namespace again
 */
record DeletedNamespace(long before, boolean ended, boolean current) {
  /** Finds the last deletion that began up to a moment; null if none is known. */
  static @Nullable DeletedNamespace find(HistorySource source, KeyNames names, Moment until)
      throws CommandException {
    if (names.namespace().isEmpty()) {
      return null;
    }
    HistoryChangesRequest.Builder request =
        HistoryChangesRequest.newBuilder()
            .setKey(names.namespaceKey().key())
            .setUntil(until)
            .setLimit(1)
            .setExplain(true);
    try {
      DeletedNamespace newest = of(source.changes(request.build()), true);
      return newest != null
          ? newest
          : of(source.changes(request.setDeletionsOnly(true).build()), false);
    } catch (CommandException e) {
      if (Status.fromThrowable(e).getCode() == Status.Code.PERMISSION_DENIED) {
        return null;
      }
      throw e;
    }
  }

  private static @Nullable DeletedNamespace of(HistoryChangesResponse page, boolean newest) {
    HistoryRow row = page.getRowsCount() == 0 ? HistoryRow.getDefaultInstance() : page.getRows(0);
    long before = row.getExplanation().getBeforeNamespaceDeletion();
    return before == 0 ? null : new DeletedNamespace(before, row.getDeleted(), newest);
  }
}
