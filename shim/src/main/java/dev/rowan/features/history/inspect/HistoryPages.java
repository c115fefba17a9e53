package dev.rowan.features.history.inspect;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.rowan.base.command.CommandException;
import dev.rowan.features.history.HistoryRejection;
import dev.rowan.proto.rowanpb.HistoryActivityRequest;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.KeyFilter;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.ValueForm;
import io.grpc.Status;
import java.util.List;
import java.util.function.Consumer;

/** Fetches all results of a history query, page by page. */
record HistoryPages(HistorySource source, Inspection inspection, KeyNames.Keys keys) {
  /** A {@code since} value that selects all known changes. */
  private static final Moment ALL_TIME = Moment.getDefaultInstance();

  /**
   * Returns a query that begins at the start of the history if {@code since} precedes it.
   *
   * @param restoring whether the results will be written back. A listing may include changes whose
   *     time is unknown, but a restore must not, because they may precede {@code since}
   * @param notes receives a note that states where the history starts
   */
  HistoryPages clampedToHistory(boolean restoring, Consumer<String> notes) throws CommandException {
    return switch (inspection.query()) {
      case Inspection.Query.History(Moment since, Moment until) ->
          with(new Inspection.Query.History(clamped(since, restoring, notes), until));
      case Inspection.Query.Deleted(Moment since, Moment until) ->
          with(new Inspection.Query.Deleted(clamped(since, restoring, notes), until));
      case Inspection.Query.State _ -> this;
    };
  }

  /** Returns a note for each gap in the history that overlaps the requested period. */
  List<String> gapNotes() throws CommandException {
    HistoryChangesRequest.Builder one = request(ValueForm.NONE).setLimit(1).setShowSecrets(false);
    switch (inspection.query()) {
      case Inspection.Query.History(Moment since, Moment until) ->
          one.setSince(since).setUntil(until);
      case Inspection.Query.Deleted(Moment since, Moment until) ->
          one.setSince(since).setUntil(until);
      case Inspection.Query.State _ -> {
        return List.of();
      }
    }
    return source.changes(one.build()).getGapsList().stream()
        .map(gap ->
            ("the history has a gap between revisions %s and %s, because the source "
                    + "compacted them before they were copied. In this gap, the history contains "
                    + "only the last change of each key, and lists all deletions at the start of "
                    + "the gap")
                .formatted(gap.getAfterRevision(), gap.getUntilRevision()))
        .toList();
  }

  private Moment clamped(Moment since, boolean restoring, Consumer<String> notes)
      throws CommandException {
    if (since.equals(ALL_TIME)) {
      return since;
    }
    HistoryChangesRequest.Builder one = request(ValueForm.NONE).setLimit(1).setShowSecrets(false);
    try {
      var _ = source.changes(one.setSince(since).build());
      return since;
    } catch (CommandException e) {
      Status status = Status.fromThrowable(e);
      boolean own =
          String.valueOf(status.getDescription()).startsWith(HistoryRejection.MESSAGE_PREFIX);
      if (!own || status.getCode() != Status.Code.OUT_OF_RANGE) {
        throw e;
      }
      if (!restoring || since.getRevision() > 0) {
        notes.accept(e.getMessage() + ". Showing all known changes");
        return ALL_TIME;
      }
      Moment timed = source.activity(HistoryActivityRequest.getDefaultInstance()).getOldest();
      Moment ofKeys = source.changes(one.clearSince().build()).getOldest();
      Moment first = ofKeys.getRevision() > timed.getRevision() ? ofKeys : timed;
      if (first.getTimeMs() <= since.getTimeMs()) {
        throw e;
      }
      notes.accept(e.getMessage() + ". Beginning there");
      return first.getRevision() > ofKeys.getRevision()
          ? Moment.newBuilder().setRevision(first.getRevision() - 1).build()
          : ALL_TIME;
    }
  }

  private HistoryPages with(Inspection.Query question) {
    Inspection other =
        new Inspection(
            inspection.store(),
            question,
            inspection.names(),
            inspection.output(),
            inspection.showSecrets());
    return new HistoryPages(source, other, keys);
  }

  /** Receives each row of the result. */
  interface Visitor {
    void accept(HistoryRow row) throws CommandException;
  }

  /**
   * Visits all rows. Changes are visited from newest to oldest. The rows of a point-in-time query
   * are visited in key order.
   */
  void forEach(ValueForm form, Visitor visitor) throws CommandException {
    switch (inspection.query()) {
      case Inspection.Query.History(Moment since, Moment until) ->
          changes(request(form).setSince(since).setUntil(until).setExplain(keys.single()), visitor);
      case Inspection.Query.Deleted(Moment since, Moment until) ->
          changes(
              request(form)
                  .setSince(since)
                  .setUntil(until)
                  .setDeletionsOnly(true)
                  .setExplain(form == ValueForm.RAW),
              visitor);
      case Inspection.Query.State(Moment at) -> state(at, form, visitor);
    }
  }

  private KeyFilter filter() {
    return KeyFilter.newBuilder().setNamespace(inspection.names().namespace()).build();
  }

  private HistoryChangesRequest.Builder request(ValueForm form) {
    return HistoryChangesRequest.newBuilder()
        .setKey(keys.key())
        .setRangeEnd(keys.rangeEnd())
        .setFilter(filter())
        .setForm(form)
        .setShowSecrets(inspection.showSecrets());
  }

  private void changes(HistoryChangesRequest.Builder request, Visitor visitor)
      throws CommandException {
    HistoryChangesResponse page;
    do {
      page = source.changes(request.build());
      for (HistoryRow row : page.getRowsList()) {
        visitor.accept(row);
      }
      request.setBeforeRevision(page.getBeforeRevision()).setBeforeKey(page.getBeforeKey());
    } while (page.getMore());
  }

  private void state(Moment at, ValueForm form, Visitor visitor) throws CommandException {
    HistoryRangeRequest.Builder request =
        HistoryRangeRequest.newBuilder()
            .setKey(keys.key())
            .setRangeEnd(keys.rangeEnd())
            .setFilter(filter())
            .setAt(at)
            .setForm(form)
            .setShowSecrets(inspection.showSecrets());
    HistoryRangeResponse page;
    do {
      page = source.range(request.build());
      for (HistoryRow row : page.getRowsList()) {
        visitor.accept(row);
      }
      // Later pages are pinned to the revision of the first page, so that concurrent writes don't
      // affect them.
      Moment first = Moment.newBuilder().setRevision(page.getAt().getRevision()).build();
      request.setAt(first).setKey(page.getNextKey());
    } while (page.getMore());
  }

  /** Streams a manifest file to the consumer in chunks. */
  void manifests(Consumer<HistoryManifestsResponse> parts) throws CommandException {
    HistoryManifestsRequest.Builder request =
        HistoryManifestsRequest.newBuilder()
            .setKey(keys.key())
            .setRangeEnd(keys.rangeEnd())
            .setFilter(filter())
            .setShowSecrets(inspection.showSecrets())
            .setOwnership(inspection.output() == Inspection.Output.OWNERSHIP);
    switch (inspection.query()) {
      case Inspection.Query.State(Moment at) -> request.setAt(at);
      case Inspection.Query.Deleted(Moment since, Moment until) ->
          request.setDeletedSince(since).setAt(until);
      case Inspection.Query.History _ ->
          throw new IllegalArgumentException("a list of changes cannot be printed as manifests");
    }
    source.manifests(request.build(), parts);
  }

  /** Returns the row's key as a string. A key that isn't valid UTF-8 is escaped. */
  static String name(HistoryRow row) {
    ByteString key = row.getKv().getKey();
    return key.isValidUtf8() ? key.toStringUtf8() : TextFormat.escapeBytes(key);
  }
}
