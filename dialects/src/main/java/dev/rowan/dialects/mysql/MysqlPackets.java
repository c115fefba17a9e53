package dev.rowan.dialects.mysql;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.support.Memory;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Packs statements into as few packets as the limits on their size allow. Consecutive rows for the
 * same table are merged into one statement. Not thread safe.
 */
final class MysqlPackets {
  private static final Insert ROW =
      new Insert(
          "INSERT INTO log (id, `key`, create_revision, version, lease, value) VALUES ",
          "(?,?,?,?,?,?)",
          "");

  private static final Insert HEAD =
      new Insert(
          "INSERT INTO head (position, revision, compact_revision, token) VALUES ",
          "(?,?,?,?)",
          "");

  private static final Insert META =
      new Insert(
          "INSERT INTO meta (bucket, id, `blob`, position) VALUES ",
          "(?,?,?,?)",
          " ON DUPLICATE KEY UPDATE `blob` = VALUES(`blob`), position = VALUES(position)");

  /** An upper bound on the bytes that a row's numbers and separators take in the statement text. */
  private static final int ROW_BYTES = 160;

  /** The space reserved in each packet for statements without rows. */
  private static final int PACKET_RESERVE_BYTES = 1024;

  /**
   * A prefix that disables MariaDB's statement timeout for one statement. MySQL's timeout applies
   * only to queries.
   */
  private static final String NO_LIMIT = "/*M!100601 SET STATEMENT max_statement_time = 0 FOR */ ";

  /**
   * The size of the driver's buffer, which grows directly to 16 MiB if a packet doesn't fit. The
   * driver reserves twice the size of each value that it adds to the packet.
   */
  private static final int DRIVER_BUFFER_BYTES = 1 << 20;

  /** Whether the heap is too small for the driver's larger buffer. */
  private static final boolean SMALL_HEAP = Memory.isTinyHeap();

  /**
   * The maximum number of parameters in a packet, which is enough for 5,000 rows. The driver needs
   * more heap for a parameter than for its text.
   */
  private static final int PARAMETERS_MAX = 30_000;

  private final long rowBytesMax;
  private final boolean oneStatementEach;
  private final List<Packet> packets = new ArrayList<>();
  private StringBuilder sql = new StringBuilder();
  private List<@Nullable Object> values = new ArrayList<>();
  private long bytes;
  private @Nullable Insert open;
  private String beforeInsert = "";

  /**
   * @param packetBytesMax the size of the largest packet that the server accepts
   * @param oneStatementEach whether each statement needs its own packet; see {@link
   *     MysqlSettings#isGalera}
   */
  MysqlPackets(long packetBytesMax, boolean oneStatementEach) {
    this.oneStatementEach = oneStatementEach;
    this.rowBytesMax =
        (SMALL_HEAP ? Math.min(packetBytesMax, DRIVER_BUFFER_BYTES) : packetBytesMax)
            - PACKET_RESERVE_BYTES;
  }

  /** An INSERT of any number of rows. */
  private record Insert(String into, String row, String suffix) {}

  /**
   * The statements of one packet, and the parameter values that the driver substitutes into their
   * text.
   */
  private record Packet(String sql, List<@Nullable Object> values) {}

  /** Disables the statement timeout for the rows that are added after this call. */
  void liftTimeLimit() {
    beforeInsert = NO_LIMIT;
  }

  /** Adds a statement without rows. */
  void add(String statement, Object... of) {
    beginStatement();
    sql.append(statement).append(';');
    values.addAll(List.of(of));
  }

  /**
   * Adds a row.
   *
   * @throws LogException.Rejected if the row doesn't fit into one packet
   */
  void add(LogRow row) throws LogException.Rejected {
    begin(ROW, row.key(), row.value());
    values.add(row.id());
    values.add(row.key());
    values.add(row.createRevision());
    values.add(row.version());
    values.add(row.leaseId());
    values.add(row.deleted() ? null : row.value());
  }

  /** Adds a meta row, which must fit into one packet. */
  void add(MetaRow row, long position) throws LogException.Rejected {
    ByteString blob = row.blob();
    begin(META, row.id(), blob == null ? ByteString.EMPTY : blob);
    values.add(row.bucket());
    values.add(row.id());
    values.add(blob);
    values.add(position);
  }

  /** Adds a row for the head table. */
  void add(Head head) throws LogException.Rejected {
    begin(HEAD, ByteString.EMPTY, ByteString.EMPTY);
    values.addAll(List.of(head.position(), head.revision(), head.compactRevision(), head.token()));
  }

  private void begin(Insert insert, ByteString id, ByteString value) throws LogException.Rejected {
    // Reserve twice the size, because escaping can turn each byte into two.
    long rowBytes = ROW_BYTES + 2L * (id.size() + value.size());
    if (rowBytes > rowBytesMax && !SMALL_HEAP) {
      rowBytes = ROW_BYTES + escapedBytes(id) + escapedBytes(value);
    }
    if (rowBytes > rowBytesMax) {
      // Reject the row here, because the server would close the connection without returning an
      // error.
      throw rejected(rowBytes);
    }
    if (bytes > 0 && (bytes + rowBytes > rowBytesMax || values.size() >= PARAMETERS_MAX)) {
      finishPacket();
    }
    if (insert.equals(open)) {
      sql.append(',');
    } else {
      beginStatement();
      sql.append(beforeInsert).append(insert.into);
      open = insert;
    }
    sql.append(insert.row);
    bytes += rowBytes;
  }

  private static long escapedBytes(ByteString of) {
    long bytes = of.size();
    for (int i = 0; i < of.size(); i++) {
      switch (of.byteAt(i)) {
        case 0, '\'', '"', '\\' -> bytes++;
        default -> {}
      }
    }
    return bytes;
  }

  private LogException.Rejected rejected(long rowBytes) {
    String message =
        SMALL_HEAP
            ? "on MySQL and MariaDB, a value of more than 500 KiB needs at least 192 MiB of memory"
            : "a row needs "
                + rowBytes
                + " bytes, but the server's max_allowed_packet is "
                + (rowBytesMax + PACKET_RESERVE_BYTES);
    return new LogException.Rejected(message, new SQLException(message));
  }

  private void beginStatement() {
    if (oneStatementEach) {
      finishPacket();
    } else {
      close();
    }
  }

  private void close() {
    if (open != null) {
      sql.append(open.suffix).append(';');
      open = null;
    }
  }

  private void finishPacket() {
    close();
    if (!sql.isEmpty()) {
      packets.add(new Packet(sql.toString(), values));
    }
    sql = new StringBuilder();
    values = new ArrayList<>();
    bytes = 0;
  }

  /** Completes the last packet, and returns whether there is more than one packet. */
  boolean needsSeveralPackets() {
    finishPacket();
    return packets.size() > 1;
  }

  void sendAllButTheLast(Connection connection) throws SQLException {
    finishPacket();
    for (Packet packet : packets.subList(0, packets.size() - 1)) {
      send(packet, connection);
    }
  }

  void sendTheLast(Connection connection) throws SQLException {
    send(packets.getLast(), connection);
  }

  void send(Connection connection) throws SQLException {
    finishPacket();
    for (Packet packet : packets) {
      send(packet, connection);
    }
  }

  private static void send(Packet packet, Connection connection) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(packet.sql)) {
      int index = 1;
      for (Object value : packet.values) {
        if (value instanceof Long number) {
          statement.setLong(index, number);
        } else if (value instanceof ByteString string) {
          statement.setBytes(index, string.toByteArray());
        } else if (value instanceof String text) {
          statement.setString(index, text);
        } else {
          statement.setBytes(index, null);
        }
        index++;
      }
      statement.execute();
    }
  }
}
