package dev.rowan.features.history.inspect;

import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.history.HistoryRejection;
import dev.rowan.features.history.HistoryStore;
import dev.rowan.features.history.ManifestFile;
import dev.rowan.proto.rowanpb.HistoryActivityRequest;
import dev.rowan.proto.rowanpb.HistoryActivityResponse;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import io.grpc.StatusRuntimeException;
import java.util.function.Consumer;

/** Reads the history directly from a database, using the same code as the server. */
final class StoredHistory implements HistorySource {

  private final RevisionLog log;
  private final HistoryStore history;

  private StoredHistory(RevisionLog log, HistoryStore history) {
    this.log = log;
    this.history = history;
  }

  static HistorySource open(Endpoint endpoint) throws CommandException {
    try {
      RevisionLog log = endpoint.openForHistory();
      try {
        return new StoredHistory(log, HistoryStore.of(log));
      } catch (LogException e) {
        log.close();
        throw e;
      }
    } catch (LogException e) {
      throw new CommandException(String.valueOf(e.getMessage()), e);
    }
  }

  private interface Read<R> {
    R read() throws LogException;
  }

  private static <R> R read(Read<R> read) throws CommandException {
    try {
      return read.read();
    } catch (LogException e) {
      throw new CommandException(String.valueOf(e.getMessage()), e);
    } catch (StatusRuntimeException e) {
      throw toCommandException(e);
    }
  }

  /**
   * Returns whether Rowan itself rejected the request, in which case the status description gives
   * the reason.
   */
  static boolean isRejection(StatusRuntimeException e) {
    return String.valueOf(e.getStatus().getDescription())
        .startsWith(HistoryRejection.MESSAGE_PREFIX);
  }

  static CommandException toCommandException(StatusRuntimeException e) {
    return new CommandException(HistoryRejection.messageOf(e), e);
  }

  @Override
  public HistoryRangeResponse range(HistoryRangeRequest request) throws CommandException {
    return read(() -> history.range(request).build());
  }

  @Override
  public HistoryChangesResponse changes(HistoryChangesRequest request) throws CommandException {
    return read(() -> history.changes(request).build());
  }

  @Override
  public HistoryActivityResponse activity(HistoryActivityRequest request) throws CommandException {
    return read(() -> history.activity(request).build());
  }

  @Override
  public void manifests(HistoryManifestsRequest request, Consumer<HistoryManifestsResponse> parts)
      throws CommandException {
    ManifestFile file = read(() -> history.manifests(request));
    while (!file.isComplete()) {
      parts.accept(read(file::nextPart));
    }
  }

  @Override
  public void close() {
    log.close();
  }
}
