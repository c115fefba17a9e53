package dev.rowan.store.model;

import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LogException;
import java.util.List;

/** A request for an instance's heartbeat. */
public interface HeartbeatRequest {
  /**
   * Sends a heartbeat, unless one has been sent since the request. Blocks on the database.
   *
   * @return the instances that were alive at some point after the request
   */
  List<InstanceRow> send() throws LogException;
}
