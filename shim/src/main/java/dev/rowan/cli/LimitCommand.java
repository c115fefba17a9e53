package dev.rowan.cli;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.features.history.inspect.VisibleText;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.LiveSource;
import dev.rowan.net.client.RangePages;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.FlagType;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.UsageException;
import dev.rowan.store.model.SettingKeys.Limit;
import dev.rowan.support.Units;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The {@code limit} command, which lists, sets and removes the size limits of prefixes. */
final class LimitCommand {
  static final String HELP =
      """
      Usage: rowan limit [flags]
             rowan limit PREFIX SIZE [flags]
             rowan limit PREFIX --remove [flags]

      Lists, sets or removes the size limits of prefixes, such as rowan limit /tenant-a/ 1GiB. PREFIX
      ends with a slash. A limit counts old revisions too, and needs --quota-policy fair. It is stored
      in the store, applies to all servers at once, and replaces the prefix's --quota-limits.
      """;

  private LimitCommand() {}

  static Invocation.Job parse(Arguments given, Map<String, String> env) throws UsageException {
    boolean remove = CommandFlag.REMOVE.isOn(given);
    Subcommand.LIMIT.rejectExtraArguments(given, remove ? 1 : 2);
    List<LiveSource> servers = RemoteOptions.servers(given, env);
    List<String> words = given.others();
    if (words.isEmpty() && !remove) {
      return _ -> run(servers, null, 0);
    }
    if (words.size() < (remove ? 1 : 2)) {
      throw new UsageException("limit needs a prefix, and either a size such as 1GiB or --remove");
    }
    ByteString prefix = SyncOptions.prefix("limit", words.getFirst());
    long bytes = remove ? 0 : size(prefix, words.getLast());
    return _ -> run(servers, prefix, bytes);
  }

  private static long size(ByteString prefix, String text) throws UsageException {
    try {
      long bytes = new FlagValue(FlagType.QUOTA, text, "the limit").number();
      if (Limit.of(new Limit(prefix, bytes).key()) != null) {
        return bytes;
      }
    } catch (UsageException e) {
      // A malformed size is rejected below, like one that isn't positive.
    }
    throw new UsageException("the limit must be a positive size, such as 1GiB");
  }

  /**
   * Changes a limit, and lists all of them.
   *
   * @param prefix null to change nothing
   * @param bytes 0 to remove the limit
   */
  private static String run(List<LiveSource> servers, @Nullable ByteString prefix, long bytes)
      throws CommandException {
    try (LiveEtcd store = LiveEtcd.connectAny(servers)) {
      try {
        boolean removes = prefix != null && bytes == 0;
        if (!removes && !store.diagnose().getQuota().getFair()) {
          throw new CommandException(
              store + " enforces no limits: start it with --quota-policy fair");
        }
        if (prefix != null) {
          replace(store, prefix, bytes);
        }
        List<QuotaOwner> limits = store.diagnose().getQuota().getLimitedList();
        if (bytes > 0
            && limits.stream()
                .noneMatch(
                    each -> each.getPrefix().equals(prefix) && each.getLimitBytes() == bytes)) {
          throw new CommandException(
              "the limit is stored, but " + store + " ignores it: upgrade that server");
        }
        return table(limits);
      } catch (StatusRuntimeException e) {
        throw store.failed(prefix == null ? "listing the limits" : "changing the limit", e);
      }
    }
  }

  /** Replaces the prefix's key in one transaction, so that the prefix is never without a limit. */
  private static void replace(LiveEtcd store, ByteString prefix, long bytes)
      throws CommandException {
    ByteString key = new Limit(prefix, bytes).key();
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    RangePages stored = new RangePages(store, Limit.keyStart(prefix), false, Progress.IGNORED);
    for (KeyValue kv = stored.next(); kv != null; kv = stored.next()) {
      Limit old = Limit.of(kv.getKey());
      if (old != null && old.prefix().equals(prefix) && old.bytes() != bytes) {
        txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(kv.getKey());
      }
    }
    if (bytes > 0) {
      txn.addSuccessBuilder().getRequestPutBuilder().setKey(key);
    } else if (txn.getSuccessCount() == 0) {
      throw new CommandException(
          "no limit is stored for %s. A limit from --quota-limits ends with a restart without it"
              .formatted(VisibleText.of(prefix.toStringUtf8())));
    }
    var _ = store.txn(txn.build());
  }

  private static String table(List<QuotaOwner> limits) {
    if (limits.isEmpty()) {
      return "No prefix has a limit.\n";
    }
    String line = "%10s %10s  %s\n";
    StringBuilder text = new StringBuilder(line.formatted("USED", "LIMIT", "PREFIX"));
    for (QuotaOwner each : limits) {
      text.append(
          line.formatted(
              Units.size(each.getBytes()),
              Units.size(each.getLimitBytes()),
              VisibleText.of(each.getPrefix().toStringUtf8())));
    }
    return text.toString();
  }
}
