package dev.rowan.harness;

/** A database server that a test owns and can inject faults into. */
public interface DatabaseServer extends AutoCloseable {
  /** Returns the Rowan endpoint of a new, empty database. */
  String newDatabase();

  /** Returns the server's port on the loopback address. */
  int port();

  /** Closes every connection to the databases from {@link #newDatabase}. */
  void cutConnections();

  /** Rejects new connections to the databases from {@link #newDatabase}, and closes open ones. */
  void refuseConnections();

  /** Accepts connections again. */
  void acceptConnections();

  /** Backs up the data directory. The server must not be running. */
  void backUp();

  /** Restores the data directory from the last {@link #backUp}. The server must not be running. */
  void restoreBackup();

  /** Kills all of the server's processes simultaneously, as a power failure would. */
  void kill();

  /** Suspends the server's processes. Connections stay open, and requests get no response. */
  void hang();

  /** Resumes the processes after {@link #hang}. */
  void resume();

  /** Returns whether the server's process is alive. */
  boolean isRunning();

  /** Restarts the server with the same data and port, and waits until it is ready. */
  void startAgain();

  @Override
  void close();
}
