package dev.rowan.store.alarm;

import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The raised alarms, sorted by type and member. Immutable.
 *
 * @param all without duplicates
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

  /** Whether any member has raised this alarm. */
  public boolean raised(AlarmType type) {
    for (AlarmMember alarm : all) {
      if (alarm.getAlarmValue() == type.getNumber()) {
        return true;
      }
    }
    return false;
  }

  /** The alarms of the type that a request names, or all if that is NONE (M-2). */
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
