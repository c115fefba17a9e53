package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.proto.etcdserverpb.AlarmMember;

/** How an alarm is stored: as a meta row whose id holds its type and member. */
public final class AlarmRows {
  /** The meta bucket of alarms. */
  public static final String BUCKET = "alarm";

  private static final ByteString RAISED = ByteString.copyFromUtf8("raised");

  private AlarmRows() {}

  /** Encodes the row's id: the alarm as etcd's message, which is etcd's key in this bucket. */
  public static ByteString id(AlarmMember alarm) {
    return alarm.toByteString();
  }

  /** The row's content. It has no meaning: the alarm is raised if there is a row. */
  public static ByteString blob() {
    return RAISED;
  }

  /**
   * Decodes the alarm from a row's id.
   *
   * @throws IllegalStateException if the id isn't an alarm: the store is damaged
   */
  public static AlarmMember alarm(ByteString id) {
    try {
      return AlarmMember.parseFrom(id);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("an alarm's row in the meta table is damaged", e);
    }
  }
}
