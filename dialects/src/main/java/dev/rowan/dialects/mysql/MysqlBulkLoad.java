package dev.rowan.dialects.mysql;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.server.ServerBulkLoad;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** A bulk load into MySQL or MariaDB. */
final class MysqlBulkLoad extends ServerBulkLoad {
  private final MysqlDatabase database;
  private final String doing;
  private final boolean galera;

  MysqlBulkLoad(Connection connection, Head base, MysqlDatabase database) throws SQLException {
    super(connection, base);
    this.database = database;
    this.doing = "bulk loading " + database.name();
    this.galera = MysqlSettings.isGalera(connection);
    MysqlPackets begin = packets();
    begin.add("START TRANSACTION");
    begin.send(connection);
  }

  @Override
  protected void setIdleTimeout(Duration time) throws SQLException {
    MysqlDatabase.setIdleTimeout(connection, time);
  }

  private MysqlPackets packets() {
    return new MysqlPackets(database.packetBytesMax(), galera);
  }

  @Override
  public void add(List<LogRow> rows, List<MetaRow> meta) throws LogException {
    MysqlPackets packets = packets();
    for (LogRow row : rows) {
      packets.add(row);
    }
    for (MetaRow row : meta) {
      packets.add(row, position);
    }
    try {
      beforeRows();
      packets.send(connection);
    } catch (SQLException e) {
      throw isDuplicate(e) ? conflict() : database.errors().translate(e, doing);
    }
  }

  @Override
  protected void commit(Head head, long prunedRevision) throws LogException {
    MysqlPackets packets = packets();
    packets.add("UPDATE store SET pruned_revision = GREATEST(pruned_revision, ?)", prunedRevision);
    packets.add(
        "INSERT INTO head (position, revision, compact_revision, token) VALUES (?, ?, ?, ?)",
        head.position(),
        head.revision(),
        head.compactRevision(),
        head.token());
    packets.add("COMMIT");
    try {
      packets.send(connection);
    } catch (SQLException e) {
      throw isDuplicate(e) ? conflict() : database.errors().translateAppend(e, doing);
    }
  }

  private static boolean isDuplicate(SQLException e) {
    return MysqlErrors.code(e) == MysqlErrors.DUPLICATE;
  }
}
