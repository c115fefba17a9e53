package dev.rowan.follow.takeover;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.follow.copy.LocalCopy;
import dev.rowan.follow.source.Member;
import dev.rowan.proto.rowanpb.Ownership;
import io.grpc.StatusRuntimeException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the former source from another cluster at its address, by the keys at the revision of the
 * switch. The cluster ID can't do that, because etcd derives it from its flags. Any thread; blocks.
 *
 * @param ownership the result of the switch
 */
record SourceFingerprint(LocalCopy copy, Ownership ownership) {
  private static final Logger log = LoggerFactory.getLogger(SourceFingerprint.class);
  private static final String ROW_PREFIX = "former/";

  /** Stored instead of the fingerprint once another cluster has been seen. */
  private static final ByteString REPLACED = ByteString.copyFromUtf8("replaced");

  enum Identity {
    SOURCE,
    OTHER,
    /** The member was compacted past the switch, so nothing is left to compare. */
    COMPACTED,
    /** An earlier version switched without a fingerprint, and the member lacks its fence. */
    UNKNOWN
  }

  /** Stores the fingerprint of the fenced source, before the switch completes. */
  void store(Member member) throws InterruptedException {
    copy.note(id(), member.fingerprint(ownership.getTakenRevision()));
  }

  boolean isStored() {
    return stored() != null;
  }

  /** Whether any instance has found another cluster at the source's address. */
  boolean isReplaced() {
    return REPLACED.equals(stored());
  }

  /** Compares a member with the fingerprint, and stores what that has shown. */
  Identity identify(Member member) throws InterruptedException {
    ByteString stored = stored();
    if (stored == null
        && member.alarms().stream()
            .noneMatch(alarm -> alarm.getMemberID() == ownership.getFence())) {
      return Identity.UNKNOWN;
    }
    try {
      ByteString seen = member.fingerprint(ownership.getTakenRevision());
      if (stored == null) {
        copy.note(id(), seen);
      }
      if (stored == null || stored.equals(seen)) {
        return Identity.SOURCE;
      }
    } catch (StatusRuntimeException e) {
      if (Member.is(e, EtcdError.COMPACTED)) {
        return Identity.COMPACTED;
      }
      if (!Member.is(e, EtcdError.FUTURE_REVISION)) {
        throw e;
      }
    }
    copy.note(id(), REPLACED);
    log.atWarn()
        .addKeyValue("url", member)
        .log("another cluster has the former source's address, and is not fenced");
    return Identity.OTHER;
  }

  /** Deletes the fingerprints that earlier and abandoned switches have left. */
  void deleteOthers() throws InterruptedException {
    Map<ByteString, ByteString> rows = copy.store.replica().rows();
    // The rows of a later switch come after a change of the ownership.
    if (copy.ownership().equals(ownership)) {
      for (ByteString id : rows.keySet()) {
        if (id.toStringUtf8().startsWith(ROW_PREFIX) && !id.equals(id())) {
          copy.note(id, null);
        }
      }
    }
  }

  private @Nullable ByteString stored() {
    return copy.store.replica().rows().get(id());
  }

  private ByteString id() {
    return ByteString.copyFromUtf8(ROW_PREFIX + ownership.getFence());
  }
}
