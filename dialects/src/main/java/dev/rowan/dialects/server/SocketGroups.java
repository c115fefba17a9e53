package dev.rowan.dialects.server;

import java.io.IOException;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The open sockets to database servers, in nested groups. Closing a socket aborts a call without
 * the cooperation of the server or the driver. Thread-safe.
 */
public final class SocketGroups {
  /** The driver property that names a socket's group. */
  public static final String PROPERTY = "rowanSocketGroup";

  private static final Logger LOG = LoggerFactory.getLogger(SocketGroups.class);

  private static final String SEPARATOR = "\n";

  private static final Map<Socket, String> OPEN = new ConcurrentHashMap<>();

  private SocketGroups() {}

  /** Returns the name of a group within another group. */
  public static String subgroup(String group, Object name) {
    return group + SEPARATOR + name;
  }

  /** Closes all sockets of a group and its subgroups. */
  public static void closeAll(String group) {
    OPEN.forEach((socket, name) -> {
      if (name.equals(group) || name.startsWith(group + SEPARATOR)) {
        closeQuietly(socket);
      }
    });
  }

  static void closeQuietly(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      LOG.debug("could not close a socket", e);
    }
  }

  /** Adds a socket, which must call {@link #remove} when it is closed. */
  static void add(Socket socket, String group) {
    OPEN.put(socket, group);
  }

  static void remove(Socket socket) {
    OPEN.remove(socket);
  }
}
