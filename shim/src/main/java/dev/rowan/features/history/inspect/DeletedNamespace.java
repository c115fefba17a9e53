package dev.rowan.features.history.inspect;

import dev.rowan.base.command.CommandException;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.Moment;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * The most recent deletion of the namespace that is named on the command line.
 *
 * @param before the last revision before the deletion started
 * @param ended whether the deletion has finished, meaning that the namespace's key was deleted
 * @param current whether the deletion is the namespace's latest change; false if the namespace was
 *     recreated afterwards
 */
record DeletedNamespace(long before, boolean ended, boolean current) {
  /**
   * Finds the most recent deletion that started no later than {@code until}. Returns null if none
   * is known.
   */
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
