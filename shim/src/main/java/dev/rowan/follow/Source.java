package dev.rowan.follow;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.backup.transfer.LiveEtcd;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.rowanpb.Ownership;
import io.grpc.Status;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The members of the source, and the one that is in use. A member gets writes only after it has
 * answered as a member of the expected cluster. Any thread; only {@link #candidate} may block.
 */
final class Source implements AutoCloseable {
  /** Prepares a connection to a URL. */
  interface Connector {
    LiveEtcd connect(URI url) throws CommandException;
  }

  /** The member that is in use under an ownership. It is verified once it has answered. */
  private record Choice(
      Member member, List<URI> urls, long clusterId, long takeovers, boolean verified) {}

  private final List<URI> flagged;
  private final Connector connector;
  private final Duration answerMax;
  private volatile @Nullable Choice choice;
  private int next;
  private boolean closed;

  /**
   * Makes a source without a connection.
   *
   * @param flagged the URLs of {@code --follow}
   */
  Source(List<URI> flagged, Connector connector, Duration answerMax) {
    this.flagged = flagged;
    this.connector = connector;
    this.answerMax = answerMax;
  }

  List<URI> urls(Ownership ownership) {
    return ownership.getUrlsCount() == 0
        ? flagged
        : ownership.getUrlsList().stream().map(URI::create).toList();
  }

  /** Prepares a connection that belongs to the caller. */
  Member connect(URI url, long clusterId) {
    try {
      return new Member(connector.connect(url), clusterId, answerMax);
    } catch (CommandException e) {
      throw Status.UNAVAILABLE.withDescription(e.getMessage()).asRuntimeException();
    }
  }

  /** The member in use, or else a new connection to the next one. */
  synchronized Member candidate(Ownership ownership) {
    if (closed) {
      throw EtcdError.STOPPED.exception();
    }
    List<URI> urls = urls(ownership);
    Choice last = choice;
    long clusterId = ownership.getSourceClusterId();
    if (last != null && last.urls.equals(urls) && last.clusterId == clusterId) {
      return last.member;
    }
    drop(last);
    next %= urls.size();
    Member member = connect(urls.get(next++), clusterId);
    choice = new Choice(member, urls, clusterId, 0, false);
    return member;
  }

  /** Notes that the candidate has answered under an ownership. */
  synchronized void verified(Member member, Ownership ownership) {
    Choice last = choice;
    if (last != null && last.member == member) {
      choice = new Choice(member, last.urls, last.clusterId, ownership.getTakeovers(), true);
    }
  }

  /**
   * Gives a member up. Its running calls go on. The next connection reads the certificates again,
   * and doesn't inherit gRPC's backoff.
   */
  synchronized void failed(Member member) {
    Choice last = choice;
    if (last != null && last.member == member) {
      drop(last);
    }
  }

  private void drop(@Nullable Choice last) {
    choice = null;
    if (last != null) {
      last.member.etcd.closeWhenIdle();
    }
  }

  /** The verified member; null if there is none, or its connection is lost. */
  @Nullable Member ready(Ownership ownership) {
    Choice last = choice;
    return last != null
            && last.verified
            && last.takeovers == ownership.getTakeovers()
            && last.member.etcd.isConnected()
        ? last.member
        : null;
  }

  @Override
  public synchronized void close() {
    closed = true;
    Choice last = choice;
    if (last != null) {
      last.member.close();
    }
  }
}
