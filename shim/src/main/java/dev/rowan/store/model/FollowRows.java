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
 * The meta rows of a store that follows or has followed another one: its {@link Ownership}, and
 * notes that its instances exchange. Snapshots, copies and archives leave them out.
 */
public final class FollowRows {
  /** The meta bucket of these rows. */
  public static final String BUCKET = "follow";

  /** The id of the ownership's row. */
  public static final ByteString OWNERSHIP = ByteString.copyFromUtf8("ownership");

  /** The id of the row with the {@link CopyGaps}. */
  public static final ByteString GAPS = ByteString.copyFromUtf8("gaps");

  private FollowRows() {}

  /**
   * Decodes the gaps, the oldest first.
   *
   * @param blob null if the store has no such row
   */
  public static List<CopyGap> gaps(@Nullable ByteString blob) {
    try {
      return blob == null ? List.of() : CopyGaps.parseFrom(blob).getGapsList();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the row of the copy's gaps in the meta table is damaged", e);
    }
  }

  public static MetaRow row(Ownership ownership) {
    return new MetaRow(BUCKET, OWNERSHIP, ownership.toByteString());
  }

  /**
   * Decodes the ownership.
   *
   * @throws IllegalStateException if the content is something else: the store is damaged
   */
  public static Ownership ownership(ByteString blob) {
    try {
      return Ownership.parseFrom(blob);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the ownership's row in the meta table is damaged", e);
    }
  }

  /** Whether the source decides the writes. */
  public static boolean follows(Ownership ownership) {
    return ownership.getPhase() == Ownership.Phase.FOLLOWING
        || ownership.getPhase() == Ownership.Phase.SWITCHING;
  }

  /** Whether this store decides its writes. */
  public static boolean owns(Ownership ownership) {
    return ownership.getPhase() == Ownership.Phase.OWN;
  }

  /** Whether the source serves the reads, because it was compacted past the copy. */
  public static boolean isOvertaken(Ownership ownership) {
    return follows(ownership) && ownership.getOvertakenAt() != 0;
  }

  /** Whether an alarm of the source is the fence of a switch that can no longer succeed. */
  public static boolean isAbandoned(AlarmMember alarm, Ownership ownership) {
    return alarm.getAlarm() == AlarmType.CORRUPT
        && ownership.getAbandonedList().contains(alarm.getMemberID());
  }
}
