package dev.rowan.store.alarm;

import dev.rowan.proto.etcdserverpb.AlarmMember;

/**
 * The raised alarms. Used by the sequencer's thread alone, except {@link #committed}.
 *
 * <p>{@link #rollback} undoes the changes since the last {@link #commit}.
 */
public final class AlarmStore {
  private Alarms current = Alarms.NONE;
  private volatile Alarms committed = Alarms.NONE;

  /** The alarms with the changes that are not durable yet. */
  public Alarms current() {
    return current;
  }

  /** The alarms that are durable. Any thread. */
  public Alarms committed() {
    return committed;
  }

  /** Raises an alarm. Returns false if it was raised already. */
  public boolean activate(AlarmMember alarm) {
    if (current.contains(alarm)) {
      return false;
    }
    current = current.with(alarm);
    return true;
  }

  /** Disarms an alarm. Returns false if it was not raised. */
  public boolean deactivate(AlarmMember alarm) {
    if (!current.contains(alarm)) {
      return false;
    }
    current = current.without(alarm);
    return true;
  }

  /** Disarms all. */
  public void clear() {
    current = Alarms.NONE;
  }

  public void commit() {
    committed = current;
  }

  public void rollback() {
    current = committed;
  }
}
