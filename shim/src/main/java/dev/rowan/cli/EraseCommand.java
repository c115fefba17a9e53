package dev.rowan.cli;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.ProgressBar;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.History;
import dev.rowan.features.history.inspect.ServedHistory;
import dev.rowan.features.history.inspect.VisibleText;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.UsageException;
import dev.rowan.store.model.HistoryExclusions;
import dev.rowan.store.model.SettingKeys;
import dev.rowan.support.Units;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The {@code erase} command, which deletes the past values of some keys from the history. */
record EraseCommand(List<LiveSource> servers, ByteString keys, boolean write)
    implements Invocation.Job {
  /** A server looks for erasures every ten seconds. */
  private static final Duration WAIT_MAX = Duration.ofMinutes(1);

  private static final Duration POLL = Duration.ofMillis(200);

  /** A generation of the archive covers at most this long. */
  private static final Duration GENERATION = Duration.ofDays(1);

  static final String HELP =
      """
      Usage: rowan erase PREFIX|KEY [--write] [flags]

      Erases the past values of all keys under PREFIX, which ends with a slash, or of one KEY from the
      history. They can then no longer be shown or undeleted. Current values stay, so delete or replace
      the keys first. Without --write, it only shows what it would do.
      """;

  static Invocation parse(Arguments given, Map<String, String> env) throws UsageException {
    Subcommand.ERASE.rejectExtraArguments(given, 1);
    ByteString keys =
        ByteString.copyFromUtf8(given.others().isEmpty() ? "" : given.others().getFirst());
    if (!History.Gap.isNameable(keys)) {
      throw new UsageException(
          "erase needs a prefix such as /tenant-a/, or a key, without control characters");
    }
    return new EraseCommand(RemoteOptions.servers(given, env), keys, CommandFlag.WRITE.isOn(given));
  }

  private ByteString rangeEnd() {
    return keys.toStringUtf8().endsWith("/") ? KeyRange.endOf(keys) : ByteString.EMPTY;
  }

  @Override
  public String run(ProgressBar progress) throws CommandException {
    try (ServedHistory history = ServedHistory.open(servers)) {
      try {
        return run(history, history.server());
      } catch (StatusRuntimeException e) {
        throw history.server().failed("erasing", e);
      }
    }
  }

  private String run(ServedHistory history, LiveEtcd store) throws CommandException {
    String name = VisibleText.of(keys.toStringUtf8());
    HistoryChangesRequest.Builder changes =
        HistoryChangesRequest.newBuilder().setKey(keys).setRangeEnd(rangeEnd());
    HistoryChangesResponse known = history.changes(changes.setLimit(1).build());
    if (known.getRowsCount() == 0 && !known.getMore()) {
      throw new CommandException(
          "neither the store nor its history knows "
              + name
              + (rangeEnd().isEmpty() ? ". A prefix ends with a slash" : ""));
    }
    ServerStatus status = store.diagnose();
    StringBuilder text = new StringBuilder();
    if (write) {
      PutRequest.Builder put = PutRequest.newBuilder().setKey(SettingKeys.ERASED.concat(keys));
      long revision =
          store
              .txn(
                  TxnRequest.newBuilder()
                      .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                      .build())
              .getHeader()
              .getRevision();
      if (status.getHistoryRetentionMs() > 0 || status.getHistoryBytes() > 0) {
        awaitErased(history, revision);
      }
      text.append("Erased the history of %s up to revision %s.\n".formatted(name, revision))
          .append(
              "Values that were replaced since the last compaction stay readable until ten seconds after the next one. To compact now, run: etcdctl compact %s\n"
                  .formatted(revision));
    } else {
      text.append(
          "Nothing was erased. With --write, the past values of %s are deleted permanently.\n"
              .formatted(name));
    }
    long live =
        store
            .range(
                RangeRequest.newBuilder()
                    .setKey(keys)
                    .setRangeEnd(rangeEnd())
                    .setCountOnly(true)
                    .build())
            .getCount();
    if (live > 0) {
      text.append("The current values stay: %s.\n".formatted(Units.count(live, "key")));
    }
    return text + archive(status);
  }

  /** Waits until a read just before the erasure omits the keys, or is refused. */
  private void awaitErased(ServedHistory history, long revision) throws CommandException {
    HistoryRangeRequest.Builder before =
        HistoryRangeRequest.newBuilder().setKey(keys).setRangeEnd(rangeEnd());
    before.setLimit(1).getAtBuilder().setRevision(revision - 1);
    for (Stopwatch waited = Stopwatch.createStarted(); waited.elapsed().compareTo(WAIT_MAX) < 0; ) {
      try {
        if (!HistoryExclusions.of(history.range(before.build()).getExcluded())
            .retains(keys.toByteArray())) {
          return;
        }
      } catch (CommandException e) {
        if (Status.fromThrowable(e).getCode() == Status.Code.OUT_OF_RANGE) {
          return;
        }
        throw e;
      }
      Uninterruptibles.sleepUninterruptibly(POLL);
    }
    throw new CommandException(
        "the request is stored, but the server hasn't carried it out: check its log, and upgrade all servers");
  }

  private static String archive(ServerStatus status) {
    if (!status.hasBackup()) {
      return "This server writes no archive. Snapshots that you have saved keep the values.\n";
    }
    return "The archive holds the values for about %s after they were replaced and compacted, or longer if the bucket locks or versions its objects.\n"
        .formatted(Units.time(GENERATION.plusMillis(status.getBackupRetentionMs())));
  }
}
