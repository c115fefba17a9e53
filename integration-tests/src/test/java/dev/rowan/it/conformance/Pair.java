package dev.rowan.it.conformance;

import dev.rowan.it.Server;
import java.util.function.Supplier;

/**
 * An etcd server paired with the server under test. Both start empty, and are brought to the same
 * revision after each sequence of requests. Not thread-safe.
 */
public final class Pair implements AutoCloseable {
  /**
   * The largest difference between the two servers' revisions that {@link #align} corrects. A
   * larger difference is an error.
   */
  private static final int ALIGN_PUTS_MAX = 5000;

  private static final String ETCD_BUG_MESSAGE = "range failed to find revision pair";

  private final TestedStore etcd;
  private final TestedStore subject;

  private Pair(TestedStore etcd, TestedStore subject) {
    this.etcd = etcd;
    this.subject = subject;
  }

  /** Starts both servers. */
  public static Pair start(Supplier<Server> etcd, Supplier<Server> subject) {
    Server left = etcd.get();
    try {
      return new Pair(new TestedStore(left), new TestedStore(subject.get()));
    } catch (RuntimeException | Error e) {
      left.close();
      throw e;
    }
  }

  /** Deletes all keys and leases on both servers, and brings them to the same revision. */
  public void align() {
    etcd.clearKeys();
    subject.clearKeys();
    long revision = Math.max(etcd.revision(), subject.revision());
    if (revision - Math.min(etcd.revision(), subject.revision()) > ALIGN_PUTS_MAX) {
      throw new IllegalStateException("the sides are too many revisions apart");
    }
    etcd.advance(revision);
    subject.advance(revision);
    etcd.clear();
    subject.clear();
  }

  /**
   * Returns whether etcd crashed because of a known etcd bug, in which a range read races with a
   * compaction that is still deleting rows.
   */
  public boolean etcdFailed() {
    return etcd.server().process().log().contains(ETCD_BUG_MESSAGE);
  }

  /**
   * Connects to etcd, so that requests can be sent to both servers in lockstep. The caller must
   * close the result.
   */
  public Side etcd() {
    return etcd.side();
  }

  /**
   * Connects to the server under test, so that requests can be sent to both servers in lockstep.
   * The caller must close the result.
   */
  public Side subject() {
    return subject.side();
  }

  @Override
  public void close() {
    etcd.close();
    subject.close();
  }
}
