package dev.rowan.dialects;

import java.util.List;

/**
 * One of the Rowan instances that serve a shared log.
 *
 * @param id chosen randomly by the process at startup
 * @param memberId an id that stays the same across restarts
 * @param clientUrls the URLs at which clients reach the instance
 */
public record InstanceRow(long id, long memberId, String name, List<String> clientUrls) {
  public InstanceRow {
    clientUrls = List.copyOf(clientUrls);
  }
}
