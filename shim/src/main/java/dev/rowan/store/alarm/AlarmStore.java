package dev.rowan.store.alarm;

import dev.rowan.proto.etcdserverpb.AlarmMember;

/**
 * The active alarms. Only the sequencer's thread may use this class, except for {@link #committed}.
 *
 * <p>{@link #rollback} undoes the changes since the last {@link #commit}.
 */
public final class AlarmStore {
  private Alarms current = Alarms.NONE;
  private volatile Alarms committed = Alarms.NONE;

  /** Returns the alarms, including changes that are not durable yet. */
  public Alarms current() {
    return current;
  }

  /** Returns the durable alarms. May be called from any thread. */
  public Alarms committed() {
    return committed;
  }

  /** Raises an alarm. Returns false if it was already raised. */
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

  /** Disarms all alarms. */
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
