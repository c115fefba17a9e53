package dev.rowan.features.history.inspect;

import dev.rowan.base.command.CommandException;
import dev.rowan.proto.rowanpb.HistoryActivityRequest;
import dev.rowan.proto.rowanpb.HistoryActivityResponse;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import java.util.function.Consumer;

/**
 * Executes the requests of the History service, either through a server or directly against a
 * database. Not thread-safe.
 */
interface HistorySource extends AutoCloseable {
  /** Connects to the store's servers, or opens its database. */
  static HistorySource open(Inspection.Store store) throws CommandException {
    return switch (store) {
      case Inspection.Store.Served served -> ServedHistory.open(served.servers());
      case Inspection.Store.InDatabase database -> StoredHistory.open(database.endpoint());
    };
  }

  HistoryRangeResponse range(HistoryRangeRequest request) throws CommandException;

  HistoryChangesResponse changes(HistoryChangesRequest request) throws CommandException;

  HistoryActivityResponse activity(HistoryActivityRequest request) throws CommandException;

  /** Streams a YAML file to the consumer in chunks. */
  void manifests(HistoryManifestsRequest request, Consumer<HistoryManifestsResponse> parts)
      throws CommandException;

  @Override
  void close();
}
