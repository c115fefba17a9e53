package dev.rowan.cli.inspect;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import java.util.function.Consumer;

/** Serves the History service's requests from a server or a database. Not thread-safe. */
interface HistorySource extends AutoCloseable {
  /** Opens a store. */
  static HistorySource open(Inspection.Store store) throws CommandException {
    return switch (store) {
      case Inspection.Store.Served served -> ServedHistory.open(served.servers());
      case Inspection.Store.InDatabase database -> StoredHistory.open(database.endpoint());
    };
  }

  HistoryRangeResponse range(HistoryRangeRequest request) throws CommandException;

  HistoryChangesResponse changes(HistoryChangesRequest request) throws CommandException;

  /** Passes a YAML file to the consumer, in parts. */
  void manifests(HistoryManifestsRequest request, Consumer<HistoryManifestsResponse> parts)
      throws CommandException;

  @Override
  void close();
}
