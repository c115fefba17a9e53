package dev.rowan.store.alarm;

import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * An immutable list of the active alarms, sorted by type and member.
 *
 * @param all the alarms, without duplicates
 */
public record Alarms(List<AlarmMember> all) {
  private static final Comparator<AlarmMember> ORDER =
      Comparator.comparingInt(AlarmMember::getAlarmValue)
          .thenComparing(AlarmMember::getMemberID, Long::compareUnsigned);

  static final Alarms NONE = new Alarms(List.of());

  public Alarms {
    all = all.stream().sorted(ORDER).toList();
  }

  public boolean isEmpty() {
    return all.isEmpty();
  }

  /** Returns whether any member has raised an alarm of this type. */
  public boolean raised(AlarmType type) {
    for (AlarmMember alarm : all) {
      if (alarm.getAlarmValue() == type.getNumber()) {
        return true;
      }
    }
    return false;
  }

  /** Returns the alarms of the requested type, or all alarms if the type is NONE (M-2). */
  public List<AlarmMember> listedBy(AlarmRequest request) {
    int type = request.getAlarmValue();
    return all.stream()
        .filter(alarm -> type == AlarmType.NONE_VALUE || type == alarm.getAlarmValue())
        .toList();
  }

  public boolean contains(AlarmMember alarm) {
    return all.contains(alarm);
  }

  Alarms with(AlarmMember alarm) {
    List<AlarmMember> more = new ArrayList<>(all);
    more.add(alarm);
    return new Alarms(more);
  }

  Alarms without(AlarmMember alarm) {
    return new Alarms(all.stream().filter(each -> !each.equals(alarm)).toList());
  }

  /** Formats an alarm as Status reports it, in protobuf's text format (M-1). */
  public static String text(AlarmMember alarm) {
    String member =
        alarm.getMemberID() == 0
            ? ""
            : "memberID:" + Long.toUnsignedString(alarm.getMemberID()) + " ";
    AlarmType type = alarm.getAlarm();
    boolean known = type != AlarmType.UNRECOGNIZED;
    return member + "alarm:" + (known ? type.name() : String.valueOf(alarm.getAlarmValue()));
  }
}
