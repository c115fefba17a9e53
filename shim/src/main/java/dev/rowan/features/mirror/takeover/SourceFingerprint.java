package dev.rowan.features.mirror.takeover;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.proto.rowanpb.Ownership;
import io.grpc.StatusRuntimeException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes the former source from another cluster at the same address, by comparing the keys
 * at the revision of the switch. The cluster ID isn't sufficient, because etcd clusters that are
 * started with the same flags get the same ID. Thread-safe; the methods block.
 *
 * @param ownership the ownership that resulted from the switch
 */
record SourceFingerprint(LocalCopy copy, Ownership ownership) {
  private static final Logger log = LoggerFactory.getLogger(SourceFingerprint.class);
  private static final String ROW_PREFIX = "former/";

  /**
   * The value that replaces the fingerprint once a different cluster has been found at the source's
   * address.
   */
  private static final ByteString REPLACED = ByteString.copyFromUtf8("replaced");

  enum Identity {
    SOURCE,
    OTHER,
    /**
     * The member has been compacted past the revision of the switch, so there is nothing left to
     * compare.
     */
    COMPACTED,
    /**
     * The member can't be identified: the switch was made by an earlier version of Rowan, which
     * stored no fingerprint, and the member doesn't have this store's fence alarm.
     */
    UNKNOWN
  }

  /** Stores the fingerprint of the fenced source, before the switch completes. */
  void store(SourceClient member) throws InterruptedException {
    copy.putMetaRow(id(), member.fingerprint(ownership.getTakenRevision()));
  }

  boolean isStored() {
    return stored() != null;
  }

  /** Returns whether any instance has found another cluster at the source's address. */
  boolean isReplaced() {
    return REPLACED.equals(stored());
  }

  /** Compares a member with the fingerprint, and stores the result for all instances. */
  Identity identify(SourceClient member) throws InterruptedException {
    ByteString stored = stored();
    if (stored == null
        && member.alarms().stream()
            .noneMatch(alarm -> alarm.getMemberID() == ownership.getFence())) {
      return Identity.UNKNOWN;
    }
    try {
      ByteString seen = member.fingerprint(ownership.getTakenRevision());
      if (stored == null) {
        copy.putMetaRow(id(), seen);
      }
      if (stored == null || stored.equals(seen)) {
        return Identity.SOURCE;
      }
    } catch (StatusRuntimeException e) {
      if (SourceClient.is(e, EtcdError.COMPACTED)) {
        return Identity.COMPACTED;
      }
      if (!SourceClient.is(e, EtcdError.FUTURE_REVISION)) {
        throw e;
      }
    }
    copy.putMetaRow(id(), REPLACED);
    log.atWarn()
        .addKeyValue("url", member)
        .log("another cluster is at the former source's address, and will not be fenced");
    return Identity.OTHER;
  }

  /** Deletes the fingerprints left behind by earlier and abandoned switches. */
  void deleteOthers() throws InterruptedException {
    Map<ByteString, ByteString> rows = copy.mirrorStore.rows();
    // Delete nothing if the ownership has changed, because the rows may then belong to a later
    // switch. A switch changes the ownership before it writes any rows.
    if (copy.ownership().equals(ownership)) {
      for (ByteString id : rows.keySet()) {
        if (id.toStringUtf8().startsWith(ROW_PREFIX) && !id.equals(id())) {
          copy.putMetaRow(id, null);
        }
      }
    }
  }

  private @Nullable ByteString stored() {
    return copy.mirrorStore.rows().get(id());
  }

  private ByteString id() {
    return ByteString.copyFromUtf8(ROW_PREFIX + ownership.getFence());
  }
}
