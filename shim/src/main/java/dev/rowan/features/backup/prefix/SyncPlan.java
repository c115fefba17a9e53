package dev.rowan.features.backup.prefix;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.dialects.LogRow;
import dev.rowan.features.backup.prefix.KeyPair.Action;
import dev.rowan.features.history.inspect.VisibleText;
import dev.rowan.proto.rowanpb.MemoryStatus;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.proto.rowanpb.ServerStatus;
import dev.rowan.store.ImportSize;
import dev.rowan.store.model.ResourceName;
import dev.rowan.support.Units;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/** Counts the differences between a prefix and its source, and checks that they fit. */
final class SyncPlan implements KeyPair.Visitor {
  /** Further resources are counted together. Keys outside Kubernetes may have any number. */
  private static final int RESOURCES_MAX = 500;

  private static final String OTHER = "other keys";

  private final ByteString prefix;
  private final ServerStatus store;
  private final Map<String, Multiset<Action>> resources = new TreeMap<>();
  private final Multiset<Action> total = EnumMultiset.create(Action.class);
  private final ImportSize size = new ImportSize();
  private final Map<QuotaOwner, ImportSize> limited = new LinkedHashMap<>();

  SyncPlan(ByteString prefix, ServerStatus store) {
    this.prefix = prefix;
    this.store = store;
    store.getQuota().getLimitedList().forEach(owner -> limited.put(owner, new ImportSize()));
  }

  @Override
  public void accept(KeyPair pair) throws CommandException {
    LogRow wanted = pair.wanted();
    if (wanted != null && !wanted.key().equals(pair.key()) && isEncrypted(wanted.value())) {
      throw new CommandException(
          ("%s is encrypted, and kube-apiserver binds such values to their keys. Keep the source's"
                  + " prefix, or decrypt the cluster's objects before you move it")
              .formatted(VisibleText.of(wanted.key().toStringUtf8())));
    }
    total.add(pair.action());
    if (!pair.differs()) {
      return;
    }
    resources
        .computeIfAbsent(resourceOf(pair.key()), _ -> EnumMultiset.create(Action.class))
        .add(pair.action());
    ByteString value = wanted == null ? ByteString.EMPTY : wanted.value();
    LogRow row = new LogRow(0, pair.key(), value, 0, 0, wanted == null ? 0 : wanted.leaseId());
    size.add(row);
    limited.forEach((owner, growth) -> {
      if (wanted != null && pair.key().startsWith(owner.getPrefix())) {
        growth.add(row);
      }
    });
  }

  private static boolean isEncrypted(ByteString value) {
    KubernetesObject object = KubernetesObject.of(value);
    return object != null && object.encryption() != null;
  }

  private String resourceOf(ByteString key) {
    ByteString path = key.substring(prefix.size(), ResourceName.lengthBelow(key, prefix.size()));
    String name = VisibleText.of(path.toStringUtf8());
    boolean room = resources.size() < RESOURCES_MAX || resources.containsKey(name);
    return room && !name.isEmpty() ? name : OTHER;
  }

  long writes() {
    return (long) total.count(Action.CREATE)
        + total.count(Action.CHANGE)
        + total.count(Action.DELETE);
  }

  /**
   * Refuses changes that exceed a prefix's limit, or would take more than half of the store's free
   * space. The other half is for the database's overhead, and for the other clusters.
   */
  void checkFits() throws CommandException {
    for (Map.Entry<QuotaOwner, ImportSize> each : limited.entrySet()) {
      QuotaOwner owner = each.getKey();
      check(
          each.getValue().rowBytes(),
          owner.getLimitBytes() - owner.getBytes(),
          "the limit of " + VisibleText.of(owner.getPrefix().toStringUtf8()),
          "raise that limit");
    }
    if (store.getQuotaBytes() > 0) {
      long free = store.getQuotaBytes() - store.getUsedBytes();
      check(size.rowBytes(), free / 2, "half of the free quota", "raise --quota-backend-bytes");
    }
    MemoryStatus memory = store.getMemory();
    if (memory.getIndexMaxBytes() > 0) {
      long free = memory.getIndexMaxBytes() - memory.getIndexBytes();
      check(size.heapBytes(), free / 2, "half of the index's free memory", "add memory");
    }
  }

  private static void check(long bytes, long room, String what, String remedy)
      throws CommandException {
    if (bytes > Math.max(0, room)) {
      throw new CommandException(
          "the changes need %s, but %s leaves %s: compact the store, or %s. Nothing was written"
              .formatted(Units.size(bytes), what, Units.size(Math.max(0, room)), remedy));
    }
  }

  String table() {
    StringBuilder text = new StringBuilder(line("CREATE", "CHANGE", "DELETE", "RESOURCE"));
    resources.forEach((name, counts) -> text.append(line(counts, name)));
    text.append(line(total, "in all"));
    text.append("Already identical: ").append(Units.count(total.count(Action.IDENTICAL), "key"));
    if (total.contains(Action.LEAVE_ALONE)) {
      text.append(". Left alone, because the source's history excludes them: ")
          .append(Units.count(total.count(Action.LEAVE_ALONE), "key"));
    }
    return text.append(".\n").toString();
  }

  private static String line(Multiset<Action> counts, String name) {
    return line(
        counts.count(Action.CREATE),
        counts.count(Action.CHANGE),
        counts.count(Action.DELETE),
        name);
  }

  private static String line(Object create, Object change, Object delete, String name) {
    return "%7s %7s %7s  %s\n".formatted(create, change, delete, name);
  }
}
