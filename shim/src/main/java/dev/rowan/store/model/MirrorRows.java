package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.rowanpb.CopyGap;
import dev.rowan.proto.rowanpb.CopyGaps;
import dev.rowan.proto.rowanpb.Ownership;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The meta rows of a current or former mirror: its {@link Ownership}, and the other state that its
 * instances share, such as the {@link CopyGaps}. These rows are excluded from snapshots, copies and
 * archives.
 */
public final class MirrorRows {
  /** The meta bucket that contains these rows. */
  public static final String BUCKET = "follow";

  /** The id of the row that stores the ownership. */
  public static final ByteString OWNERSHIP = ByteString.copyFromUtf8("ownership");

  /** The id of the row that stores the {@link CopyGaps}. */
  public static final ByteString GAPS = ByteString.copyFromUtf8("gaps");

  private MirrorRows() {}

  /**
   * Decodes the ranges of revisions that the source compacted before the mirror could copy them,
   * oldest first.
   *
   * @param blob the row's content, or null if the store has no such row
   */
  public static List<CopyGap> gaps(@Nullable ByteString blob) {
    try {
      return blob == null ? List.of() : CopyGaps.parseFrom(blob).getGapsList();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the meta row that records the mirror's gaps is damaged", e);
    }
  }

  public static MetaRow row(Ownership ownership) {
    return new MetaRow(BUCKET, OWNERSHIP, normalize(ownership).toByteString());
  }

  /**
   * Decodes the ownership.
   *
   * @throws IllegalStateException if the content can't be parsed, which means that the store is
   *     corrupt
   */
  public static Ownership ownership(ByteString blob) {
    try {
      return normalize(Ownership.parseFrom(blob));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the ownership row in the meta table is damaged", e);
    }
  }

  /**
   * Clears the state of a bypass if the store no longer follows a source. This also applies to
   * stored rows, because a switch by an earlier version of Rowan preserves that state.
   */
  private static Ownership normalize(Ownership ownership) {
    return follows(ownership)
        ? ownership
        : ownership.toBuilder().clearOvertakenAt().clearDelayed().clearIncomplete().build();
  }

  /** Returns whether the source, rather than this store, accepts writes. */
  public static boolean follows(Ownership ownership) {
    return ownership.getPhase() == Ownership.Phase.FOLLOWING
        || ownership.getPhase() == Ownership.Phase.SWITCHING;
  }

  /** Returns whether this store accepts writes itself. */
  public static boolean owns(Ownership ownership) {
    return ownership.getPhase() == Ownership.Phase.OWN;
  }

  /** Returns whether the source serves reads, and writes don't wait for the mirror. */
  public static boolean isBypassed(Ownership ownership) {
    return needsRecopy(ownership) || (follows(ownership) && ownership.getDelayed());
  }

  /** Returns whether the mirror can't continue from the source's events, and needs a new copy. */
  public static boolean needsRecopy(Ownership ownership) {
    return follows(ownership) && ownership.getOvertakenAt() != 0;
  }

  /**
   * Returns whether an alarm on the source was raised to block writes during a takeover that was
   * later abandoned.
   */
  public static boolean isAbandoned(AlarmMember alarm, Ownership ownership) {
    return alarm.getAlarm() == AlarmType.CORRUPT
        && ownership.getAbandonedList().contains(alarm.getMemberID());
  }
}
