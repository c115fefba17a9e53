package dev.rowan.features.backup.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RowId;
import dev.rowan.features.backup.snapshot.bolt.BoltReader;
import dev.rowan.features.backup.snapshot.bolt.DamagedException;
import dev.rowan.proto.mvccpb.KeyValue;

/**
 * Validates and restores the key changes in a snapshot, in revision order. Above the compact
 * revision, no revision may be missing. Below it, any revision may be present or missing, because
 * an unfinished compaction leaves obsolete rows behind. The pruner deletes those rows after the
 * next startup.
 */
final class RestoredHistory implements BoltReader.Visitor<LogException> {
  private final long compactRevision;
  private final RowSink target;
  private long newestId = -1;
  private long newestRevision;
  private boolean rowsLeftOut;

  RestoredHistory(long compactRevision, RowSink target) {
    this.compactRevision = compactRevision;
    this.target = target;
    this.newestRevision = Math.max(1, compactRevision);
  }

  /**
   * Returns the latest revision, which is the revision of the last change or the compact revision,
   * whichever is higher.
   */
  long revision() {
    return newestRevision;
  }

  /**
   * Returns whether any rows with an empty key, which etcd's --bump-revision adds, were skipped.
   */
  boolean rowsLeftOut() {
    return rowsLeftOut;
  }

  @Override
  public void entry(ByteString key, ByteString value) throws DamagedException, LogException {
    RevisionKey revisionKey = RevisionKey.parse(key);
    checkRange(revisionKey);
    checkOrder(revisionKey.revision());
    KeyValue kv = keyValue(revisionKey, value);
    if (kv.getKey().isEmpty() && revisionKey.revision() <= compactRevision) {
      // etcd's tool adds rows with an empty key to raise the revision (--bump-revision). They
      // aren't real keys.
      rowsLeftOut = true;
      return;
    }
    check(revisionKey, kv);
    long id = RowId.of(revisionKey.revision(), (int) revisionKey.sub());
    if (id <= newestId) {
      throw damaged(revisionKey, "appears twice");
    }
    newestId = id;

    target.add(row(id, revisionKey, kv));
  }

  private static LogRow row(long id, RevisionKey revisionKey, KeyValue kv) {
    if (revisionKey.deletion()) {
      return new LogRow(id, kv.getKey(), ByteString.EMPTY, 0, 0, 0);
    }
    return new LogRow(
        id, kv.getKey(), kv.getValue(), kv.getCreateRevision(), kv.getVersion(), kv.getLease());
  }

  private static void checkRange(RevisionKey revisionKey) throws DamagedException {
    if (revisionKey.revision() < 1 || revisionKey.sub() < 0) {
      throw damaged(revisionKey, "is negative");
    }
    if (revisionKey.revision() > RowId.REVISION_MAX) {
      throw new DamagedException(
          "it has revision "
              + revisionKey.revision()
              + "; the highest revision that Rowan supports is "
              + RowId.REVISION_MAX);
    }
    if (revisionKey.sub() > RowId.SUB_MAX) {
      throw new DamagedException(
          "its revision "
              + revisionKey.revision()
              + " changes more than "
              + (RowId.SUB_MAX + 1)
              + " keys, which is more than Rowan supports");
    }
  }

  private void checkOrder(long revision) throws DamagedException {
    if (revision > newestRevision + 1) {
      throw new DamagedException(
          "it has no revision "
              + (newestRevision + 1)
              + ", although it has later ones: Rowan does not support gaps between "
              + "revisions");
    }
    newestRevision = Math.max(newestRevision, revision);
  }

  private static KeyValue keyValue(RevisionKey revisionKey, ByteString value)
      throws DamagedException {
    try {
      return KeyValue.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw damaged(revisionKey, "cannot be read");
    }
  }

  private static void check(RevisionKey revisionKey, KeyValue kv) throws DamagedException {
    if (kv.getKey().isEmpty()) {
      throw damaged(revisionKey, "has no key");
    }
    boolean created =
        kv.getCreateRevision() >= 1 && kv.getCreateRevision() <= revisionKey.revision();
    boolean put = kv.getModRevision() == revisionKey.revision() && created && kv.getVersion() >= 1;
    if (!revisionKey.deletion() && !put) {
      throw damaged(revisionKey, "belongs to another revision");
    }
  }

  private static DamagedException damaged(RevisionKey revisionKey, String what) {
    return new DamagedException(
        "it is damaged: the change at "
            + revisionKey.revision()
            + "/"
            + revisionKey.sub()
            + " "
            + what);
  }
}
