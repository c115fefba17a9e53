package dev.rowan.harness;

import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Three MySQL servers that replicate with Group Replication. Not thread-safe. */
public record MysqlGroup(List<MysqlServer> members) implements AutoCloseable {
  /** Fails unless the member is online, because the subquery then returns two rows. */
  private static final String REQUIRE_ONLINE =
      "SELECT (SELECT 0 UNION SELECT 1 FROM performance_schema.replication_group_members"
          + " WHERE member_id = @@server_uuid AND member_state <> 'ONLINE')";

  /** Starts an empty group in which only the first member accepts writes. */
  public static MysqlGroup singlePrimary() {
    return start("ON");
  }

  /** Starts an empty group in which all members accept writes. */
  public static MysqlGroup multiPrimary() {
    return start("OFF");
  }

  private static MysqlGroup start(String singlePrimary) {
    UUID name = UUID.randomUUID();
    int seed = Ports.free();
    List<MysqlServer> members = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      MysqlServer member =
          new MysqlServer(
              "--server-id=" + id,
              "--report-host=127.0.0.1",
              "--plugin-load-add=group_replication.so",
              "--group-replication-group-name=" + name,
              "--group-replication-start-on-boot=OFF",
              "--group-replication-bootstrap-group=" + (id == 1),
              "--group-replication-single-primary-mode=" + singlePrimary,
              "--group-replication-group-seeds=127.0.0.1:" + seed,
              "--group-replication-local-address=127.0.0.1:" + (id == 1 ? seed : Ports.free()));
      members.add(member);
      member.execute("START GROUP_REPLICATION USER = 'root'");
      await().ignoreExceptions().untilAsserted(() -> member.execute(REQUIRE_ONLINE));
    }
    return new MysqlGroup(List.copyOf(members));
  }

  @Override
  public void close() {
    members.forEach(MysqlServer::close);
  }
}
