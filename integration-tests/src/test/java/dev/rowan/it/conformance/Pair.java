package dev.rowan.it.conformance;

import dev.rowan.it.Server;
import java.util.function.Supplier;

/**
 * An etcd and the server under test. Both start empty, and are aligned to the same revision after
 * each sequence of requests. Not thread-safe.
 */
public final class Pair implements AutoCloseable {
  /** The largest difference in revisions that {@link #align} makes up. A larger one is an error. */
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

  /** Brings both sides to the same revision, without keys or leases. */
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
   * Whether etcd crashed on a bug of its own: a range may read a row just as an earlier compaction
   * deletes it.
   */
  public boolean etcdFailed() {
    return etcd.server().process().log().contains(ETCD_BUG_MESSAGE);
  }

  /** Opens a side for requests in lockstep. The caller closes it. */
  public Side etcd() {
    return etcd.side();
  }

  /** Opens a side for requests in lockstep. The caller closes it. */
  public Side subject() {
    return subject.side();
  }

  @Override
  public void close() {
    etcd.close();
    subject.close();
  }
}
