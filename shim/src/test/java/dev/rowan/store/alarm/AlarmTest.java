package dev.rowan.store.alarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.model.AlarmRows;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how alarms and downgrades are stored (M-1, M-2, M-8). */
class AlarmTest {
  private static final AlarmMember NO_SPACE =
      AlarmMember.newBuilder().setMemberID(-1).setAlarm(AlarmType.NOSPACE).build();
  private static final AlarmMember CORRUPT =
      AlarmMember.newBuilder().setAlarm(AlarmType.CORRUPT).build();

  @TempDir Path directory;

  private static Command.Alarm alarm(AlarmAction action, AlarmMember alarm) {
    return new Command.Alarm(
        AlarmRequest.newBuilder()
            .setAction(action)
            .setMemberID(alarm.getMemberID())
            .setAlarm(alarm.getAlarm())
            .build());
  }

  @Test
  void alarmsAndDowngradesSurviveARestart() throws LogException {
    try (SmallStore store = new SmallStore(directory)) {
      store.run(alarm(AlarmAction.ACTIVATE, NO_SPACE));
      store.run(alarm(AlarmAction.ACTIVATE, CORRUPT));
      store.run(alarm(AlarmAction.DEACTIVATE, CORRUPT));
      store.run(new Command.Downgrade(DowngradeAction.ENABLE, "3.6.0"));
    }
    try (SmallStore store = new SmallStore(directory)) {
      assertThat(store.state.alarms().committed().all()).containsExactly(NO_SPACE);
      assertThat(store.state.downgrade().committedTarget()).isEqualTo("3.6.0");
      assertThatThrownBy(() -> store.put("a", "1")).isEqualTo(EtcdError.NO_SPACE.exception());
      store.run(alarm(AlarmAction.DEACTIVATE, NO_SPACE));
      store.run(new Command.Downgrade(DowngradeAction.CANCEL, null));
      store.put("a", "1");
    }
    try (SmallStore store = new SmallStore(directory)) {
      assertThat(store.state.alarms().committed().isEmpty()).isTrue();
      assertThat(store.state.downgrade().committedTarget()).isNull();
    }
  }

  @Test
  void uncommittedAlarmChangesAreInvisibleAndCanBeRolledBack() {
    AlarmStore alarmStore = new AlarmStore();
    alarmStore.activate(NO_SPACE);
    alarmStore.commit();
    alarmStore.activate(CORRUPT);
    alarmStore.deactivate(NO_SPACE);

    assertThat(alarmStore.committed().all()).containsExactly(NO_SPACE);
    assertThat(alarmStore.current().all()).containsExactly(CORRUPT);
    alarmStore.rollback();
    assertThat(alarmStore.current().all()).containsExactly(NO_SPACE);
    assertThat(alarmStore.activate(NO_SPACE)).isFalse();
    assertThat(alarmStore.deactivate(CORRUPT)).isFalse();
  }

  @Test
  void alarmsAreStoredByTypeAndMember() {
    assertThat(AlarmRows.alarm(AlarmRows.id(NO_SPACE))).isEqualTo(NO_SPACE);
    assertThat(AlarmRows.id(CORRUPT)).isNotEqualTo(AlarmRows.id(NO_SPACE));
  }

  @Test
  void alarmsInStatusAreFormattedAsProtobufText() {
    AlarmMember unknown = AlarmMember.newBuilder().setMemberID(3).setAlarmValue(7).build();

    assertThat(Alarms.text(NO_SPACE)).isEqualTo("memberID:18446744073709551615 alarm:NOSPACE");
    assertThat(Alarms.text(CORRUPT)).isEqualTo("alarm:CORRUPT");
    assertThat(Alarms.text(unknown)).isEqualTo("memberID:3 alarm:7");
  }
}
