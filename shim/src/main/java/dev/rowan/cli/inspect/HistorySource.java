package dev.rowan.cli.inspect;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import java.util.function.Consumer;

/** Answers requests of the History service: a server, or a database. Not thread safe. */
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

  /** Passes on parts of a file of YAML. */
  void manifests(HistoryManifestsRequest request, Consumer<String> yaml) throws CommandException;

  @Override
  void close();
}
