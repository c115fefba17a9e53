package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.proto.etcdserverpb.AlarmMember;

/**
 * Encodes and decodes alarms. An alarm is stored as a meta row whose id contains the alarm's type
 * and member.
 */
public final class AlarmRows {
  /** The meta bucket that contains the alarms. */
  public static final String BUCKET = "alarm";

  private static final ByteString RAISED = ByteString.copyFromUtf8("raised");

  private AlarmRows() {}

  /**
   * Returns the row id for an alarm. The id is the serialized etcd message, which is also the key
   * that etcd uses in this bucket.
   */
  public static ByteString id(AlarmMember alarm) {
    return alarm.toByteString();
  }

  /**
   * Returns the content of an alarm row. The content is only a placeholder, because the row's
   * existence means that the alarm is raised.
   */
  public static ByteString blob() {
    return RAISED;
  }

  /**
   * Decodes the alarm from a row id.
   *
   * @throws IllegalStateException if the id isn't a valid alarm, which means that the store is
   *     corrupt
   */
  public static AlarmMember alarm(ByteString id) {
    try {
      return AlarmMember.parseFrom(id);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("an alarm row in the meta table is damaged", e);
    }
  }
}
