package dev.rowan.features.history.inspect;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.net.client.LiveSource;
import dev.rowan.net.client.Pipeline;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.ValueForm;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@code undelete} command, which restores keys to their earlier values, byte for byte. Each
 * key is written in its own transaction, which fails if another client has written the key since
 * Rowan read it. Not thread-safe.
 */
public final class Undelete {
  private static final int CALL_SECONDS = 60;

  private final ServedHistory source;
  private final Request options;
  private final Consumer<String> out;
  private int changed;
  private int unchanged;
  private int skipped;
  private boolean hasObjects;
  private final EncryptedObjects encrypted = new EncryptedObjects();

  /**
   * Describes which keys to restore.
   *
   * @param prefix whether the name is treated as a prefix even without a trailing slash
   * @param at the point in time to restore, or null to restore the last values of deleted keys
   * @param since if {@code at} is null, only keys deleted after this point in time are restored
   */
  public record Request(
      List<LiveSource> servers,
      KeyNames names,
      boolean prefix,
      @Nullable Moment at,
      Moment since,
      Set<Consent> consents) {
    public Request {
      servers = List.copyOf(servers);
      consents = Set.copyOf(consents);
    }
  }

  /** The actions that the user has allowed. Each corresponds to the flag of the same name. */
  public enum Consent {
    /** Write the keys. Without this, the command only shows what it would do. */
    WRITE,
    /** Overwrite keys whose current value is different. */
    OVERWRITE,
    /** Restore keys whose leases no longer exist. The restored keys never expire. */
    WITHOUT_LEASE
  }

  private Undelete(ServedHistory source, Request options, Consumer<String> out) {
    this.source = source;
    this.options = options;
    this.out = out;
  }

  /**
   * Prints a line for each key, and writes the key if the user has allowed writing.
   *
   * @throws CommandException if no key is found, or if a key that should have been written was
   *     skipped
   */
  public static void run(Request options, Consumer<String> out, Consumer<String> notes)
      throws CommandException {
    try (ServedHistory source = ServedHistory.open(options.servers)) {
      Undelete undelete = new Undelete(source, options, out);
      Moment at = undelete.restorePoint(notes);
      KeySearch search = new KeySearch(source, options.names);
      if (!search.find(options.prefix, keys -> undelete.restore(keys, at, notes))) {
        String names = search.searched();
        String more =
            options.prefix || options.names.text().endsWith("/")
                ? ""
                : ". --prefix selects all keys that start with this name";
        throw search.notFoundError(
            at == null
                ? "no deletion of " + names + " is known. --at restores an earlier value" + more
                : "no key "
                    + names
                    + " existed at that point in time. --since selects deleted keys instead"
                    + more,
            "no keys were found for " + names);
      }
      undelete.printSummary(notes);
    }
  }

  /**
   * Returns the point in time to restore. As with manifests, a deleted namespace is restored to its
   * state just before the deletion.
   */
  private @Nullable Moment restorePoint(Consumer<String> notes) throws CommandException {
    DeletedNamespace deleted =
        options.at == null && options.since.equals(Moment.getDefaultInstance())
            ? DeletedNamespace.find(source, options.names, Moment.getDefaultInstance())
            : null;
    if (deleted == null) {
      return options.at;
    }
    notes.accept(
        "these are the keys of revision "
            + deleted.before()
            + ", just before the namespace's deletion");
    return revision(deleted.before());
  }

  private static Moment revision(long revision) {
    return Moment.newBuilder().setRevision(revision).build();
  }

  /** Restores the given keys, and returns false if none were found. */
  private boolean restore(KeyNames.Keys keys, @Nullable Moment at, Consumer<String> notes)
      throws CommandException {
    Inspection.Query question =
        at == null
            ? new Inspection.Query.Deleted(options.since, Moment.getDefaultInstance())
            : new Inspection.Query.State(at);
    Inspection rows =
        new Inspection(
            new Inspection.Store.Served(options.servers, List.of()),
            question,
            options.names,
            Inspection.Output.TEXT,
            true);
    Set<ByteString> seen = new HashSet<>();
    try (Pipeline calls = new Pipeline()) {
      new HistoryPages(source, rows, keys)
          .clampedToHistory(true, notes)
          .forEach(
              ValueForm.RAW,
              row -> {
                if (seen.add(row.getKv().getKey())) {
                  calls.start(
                      row.getSerializedSize(),
                      () -> restore(row.getDeleted() ? beforeDeletion(row) : row));
                }
              });
    }
    return !seen.isEmpty();
  }

  /**
   * Returns the row to restore. For an object that was deleted along with its namespace, returns
   * its state before the namespace's deletion started. The object's final state isn't used, because
   * it may already be marked for deletion.
   */
  private HistoryRow beforeDeletion(HistoryRow deletion) throws CommandException {
    long before = deletion.getExplanation().getBeforeNamespaceDeletion();
    if (before == 0) {
      return deletion;
    }
    HistoryRangeRequest.Builder then =
        HistoryRangeRequest.newBuilder().setKey(deletion.getKv().getKey()).setAt(revision(before));
    HistoryRangeResponse found =
        source.range(then.setForm(ValueForm.RAW).setShowSecrets(true).build());
    return found.getRowsCount() == 0 ? deletion : found.getRows(0);
  }

  /** Restores a key, and returns the action that reports it. May be called from any thread. */
  private Runnable restore(HistoryRow row) throws CommandException {
    KeyValue old = row.getKv();
    KeyValue now = read(old.getKey());
    boolean exists = now.getModRevision() != 0;
    boolean leaseEnded = old.getLease() != 0 && !isAlive(old.getLease());
    if (old.getVersion() == 0) {
      return skip(row, "its value is missing from the history");
    } else if (exists && now.getValue().equals(old.getValue())) {
      return () -> unchanged++;
    } else if (exists && !options.consents.contains(Consent.OVERWRITE)) {
      return skip(row, "it has a different value now; --overwrite replaces it");
    } else if (leaseEnded && !options.consents.contains(Consent.WITHOUT_LEASE)) {
      return skip(
          row, "its lease no longer exists; --without-lease restores it so that it never expires");
    } else if (!writes()) {
      return () -> restored(row, exists, 0);
    }
    TxnResponse done = write(old, leaseEnded ? 0 : old.getLease(), now.getModRevision());
    return done.getSucceeded()
        ? () -> restored(row, exists, done.getHeader().getRevision())
        : skip(row, "another client has just written it");
  }

  private void restored(HistoryRow row, boolean existed, long revision) {
    changed++;
    KeyValue old = row.getKv();
    KubernetesObject object = KubernetesObject.of(old.getValue());
    hasObjects |= object != null && object.encryption() == null;
    if (writes() && object != null && object.encryption() != null) {
      encrypted.add(old.getKey(), revision);
    }
    print(existed ? "overwrite" : "create", row, ", " + old.getValue().size() + " bytes");
  }

  /** Reads the current state of a key. A missing key is returned with revision 0. */
  private KeyValue read(ByteString key) throws CommandException {
    RangeRequest read = RangeRequest.newBuilder().setKey(key).build();
    RangeResponse found = source.call(channel -> kv(channel).range(read));
    return found.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : found.getKvs(0);
  }

  private boolean writes() {
    return options.consents.contains(Consent.WRITE);
  }

  private boolean isAlive(long leaseId) throws CommandException {
    LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder().setID(leaseId).build();
    return source
            .call(channel ->
                LeaseGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                    .leaseTimeToLive(request))
            .getTTL()
        > 0;
  }

  /** Writes a key if its mod revision is still the given one (0 for a missing key). */
  private TxnResponse write(KeyValue old, long leaseId, long modRevision) throws CommandException {
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(old.getKey()).setValue(old.getValue()).setLease(leaseId);
    try {
      RequestOp operation = RequestOp.newBuilder().setRequestPut(put).build();
      return source.server().ifUnchanged(old.getKey(), modRevision, operation);
    } catch (StatusRuntimeException e) {
      String doing = "writing " + VisibleText.of(old.getKey().toStringUtf8());
      // The cause is dropped on purpose. Otherwise KeySearch would recognize a permission error,
      // ignore it, and continue with other keys.
      throw new CommandException(String.valueOf(source.server().failed(doing, e).getMessage()));
    }
  }

  private static KVGrpc.KVBlockingStub kv(Channel channel) {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  private Runnable skip(HistoryRow row, String reason) {
    return () -> {
      skipped++;
      print("skip", row, ": " + reason);
    };
  }

  private void print(String action, HistoryRow row, String detail) {
    out.accept("%-9s  %s%s%n".formatted(action, VisibleText.of(HistoryPages.name(row)), detail));
  }

  private void printSummary(Consumer<String> notes) throws CommandException {
    if (hasObjects) {
      notes.accept(
          "kube-apiserver doesn't validate objects that are written directly to the "
              + "store. Prefer rowan deleted --output manifest");
    }
    int deleted = encrypted.check(key -> read(key).getModRevision() != 0, notes);
    String counts = "%s, skipped: %s, already identical: %s".formatted(changed, skipped, unchanged);
    if (!writes()) {
      notes.accept(
          "keys to write: "
              + counts
              + (changed == 0 ? "" : ". Nothing is written without --write"));
    } else if (skipped + deleted == 0) {
      notes.accept("keys written: " + counts);
    } else {
      throw new CommandException(
          "keys written: " + counts + (deleted == 0 ? "" : ", deleted again: " + deleted));
    }
  }
}
