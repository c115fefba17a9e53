package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.failover.Epoch;
import dev.rowan.dialects.failover.Primary;
import dev.rowan.dialects.failover.Timeline;
import dev.rowan.dialects.server.Candidate.Order;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CandidateTest {
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

  /**
   * Parses the description of a server.
   *
   * @param text the server's fingerprint, lineage and branch. A server with a store has three more
   *     fields: the epoch number, the epoch's branch, and the time of the last heartbeat in seconds
   */
  private static Candidate server(String text) {
    String[] parts = text.split(" ", -1);
    var primary =
        new Primary(Long.parseLong(parts[0]), new Timeline(parts[1], parts[2], ""), false);
    boolean numbered = parts[1].startsWith("pg");
    if (parts.length == 3) {
      return new Candidate(primary, 0, null, null, numbered);
    }
    var epoch = new Epoch(Long.parseLong(parts[3]), new Timeline(parts[1], parts[4], ""));
    return new Candidate(primary, 7, epoch, NOON.plusSeconds(Long.parseLong(parts[5])), numbered);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "one server at two addresses,       1 pg 1 1 1 0,   1 pg 1 1 1 0,  EQUAL,   EQUAL",
    "a promoted standby,                2 pg 2 1 1 0,   1 pg 1 1 1 9,  NEWER,   OLDER",
    "a standby that was cut off,        3 pg 2 4 2 0,   1 pg 3 3 3 0,  NEWER,   OLDER",
    "two standbys promoted at once,     2 pg 2 1 1 0,   3 pg 2 1 1 0,  UNKNOWN, UNKNOWN",
    "the same after one has served,     2 pg 2 2 2 0,   3 pg 2 1 1 0,  NEWER,   OLDER",
    "a former primary promoted twice,   2 pg 2 2 2 0,   1 pg 3 1 1 0,  NEWER,   OLDER",
    "the same after rowan bump,         1 pg 1 900 1 0, 2 pg 3 2 2 0,  NEWER,   OLDER",
    "a clone on the same timeline,      1 pg 1 1 1 0,   2 pg 1 1 1 0,  UNKNOWN, UNKNOWN",
    "another system without the store,  1 pg 1 1 1 0,   2 pg2 5,       NEWER,   OLDER",
    "two servers without a store,       1 my a,         2 my b,        EQUAL,   EQUAL",
    "a former primary that returns,     2 my b 2 b 60,  1 my a 1 a 0,  NEWER,   OLDER",
    "a writable replica,                1 my a 1 a 5,   2 my b 1 a 0,  SOURCE,  REPLICA",
    "a replica that was detached,       1 my a 1 a 11,  2 my b 1 a 0,  UNKNOWN, UNKNOWN",
    "two replicas promoted at once,     2 my b 1 a 0,   3 my c 1 a 0,  UNKNOWN, UNKNOWN",
    "two servers that have both served, 2 my b 2 b 0,   3 my c 2 c 0,  UNKNOWN, UNKNOWN"
  })
  void serversAreOrderedByEpochTimelineAndHeartbeat(
      String description, String one, String other, Order order, Order reverse) {
    assertThat(server(one).compareTo(server(other))).isEqualTo(order);
    assertThat(server(other).compareTo(server(one))).isEqualTo(reverse);
  }
}
