package dev.rowan.follow.source;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.backup.transfer.LiveEtcd;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.rowanpb.Ownership;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members of the source, and the one that is in use. A member gets writes only after it has
 * answered as a member of the expected cluster. Any thread; only {@link #candidate} may block.
 */
public final class Source implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Source.class);

  /** The configured members are asked alone for this part of the time for an answer. */
  private static final int HEAD_START_PART = 6;

  /** Prepares a connection to a URL. */
  public interface Connector {
    LiveEtcd connect(URI url) throws CommandException;
  }

  /** The member that is in use under an ownership. It is verified once it has answered. */
  private record Choice(
      Member member, List<URI> configured, long clusterId, long takeovers, boolean verified) {}

  /** The end of a {@link Member#probe}. */
  private record Probed(Member member, @Nullable Throwable failure) {}

  private final List<URI> flagged;
  private final Connector connector;
  private final Duration answerMax;
  private volatile @Nullable Choice choice;

  /** The verified member that was given up last, until another one is verified. */
  private volatile @Nullable Choice former;

  private final AtomicBoolean searching = new AtomicBoolean();
  private boolean closed;

  /**
   * Makes a source without a connection.
   *
   * @param flagged the URLs of {@code --follow}
   */
  public Source(List<URI> flagged, Connector connector, Duration answerMax) {
    this.flagged = flagged;
    this.connector = connector;
    this.answerMax = answerMax;
  }

  public SourceUrls urls(Ownership ownership) {
    List<URI> configured =
        ownership.getUrlsCount() == 0
            ? flagged
            : ownership.getUrlsList().stream().map(URI::create).toList();
    return new SourceUrls(configured, ownership.getMembersList());
  }

  /** Prepares a connection that belongs to the caller. */
  public Member connect(URI url, long clusterId) {
    LiveEtcd first = open(url);
    return new Member(first, clusterId, answerMax, new Renewals(() -> open(url), first));
  }

  private LiveEtcd open(URI url) {
    try {
      return connector.connect(url);
    } catch (CommandException e) {
      throw Status.UNAVAILABLE.withDescription(e.getMessage()).asRuntimeException();
    }
  }

  /**
   * The member in use, or else a new connection to the first one that serves.
   *
   * @param atMost for the members' answers
   * @throws SourceLost if all URLs lead to another cluster
   */
  public Member candidate(Ownership ownership, Duration atMost) throws InterruptedException {
    SourceUrls urls = urls(ownership);
    long clusterId = ownership.getSourceClusterId();
    Choice last = choice;
    if (last != null && last.configured.equals(urls.configured()) && last.clusterId == clusterId) {
      return last.member;
    }
    Member member = firstServing(urls, clusterId, atMost);
    synchronized (this) {
      drop(choice);
      if (closed) {
        member.close();
        throw EtcdError.STOPPED.exception();
      }
      choice = new Choice(member, urls.configured(), clusterId, 0, false);
    }
    return member;
  }

  /**
   * Asks all members at once, so that dead ones cost no time. Configured ones have a head start.
   */
  private Member firstServing(SourceUrls urls, long clusterId, Duration atMost)
      throws InterruptedException {
    BlockingQueue<Probed> ended = new LinkedBlockingQueue<>();
    List<Member> asked = new ArrayList<>();
    List<Probed> failed = new ArrayList<>();
    Deque<URI> unasked = new ArrayDeque<>(urls.learned());
    try {
      urls.configured().forEach(url -> asked.add(probe(url, clusterId, atMost, ended)));
      while (failed.size() < asked.size() || !unasked.isEmpty()) {
        long waitNanos = failed.size() < asked.size() ? answerMax.toNanos() / HEAD_START_PART : 0;
        Probed probed = ended.poll(waitNanos, TimeUnit.NANOSECONDS);
        if (probed == null) {
          while (!unasked.isEmpty()) {
            asked.add(probe(unasked.remove(), clusterId, atMost, ended));
          }
        } else if (probed.failure == null) {
          asked.remove(probed.member);
          return probed.member;
        } else {
          failed.add(probed);
        }
      }
      throw noneServes(failed, urls.configured());
    } finally {
      asked.forEach(Member::close);
    }
  }

  private Member probe(URI url, long clusterId, Duration atMost, Queue<Probed> ended) {
    Member member = connect(url, clusterId);
    var _ =
        member
            .within(atMost)
            .probe()
            .whenComplete((_, failure) ->
                ended.add(new Probed(member, failure == null ? null : failure.getCause())));
    return member;
  }

  /**
   * A member that doesn't answer may still be the source's. An advertised address may lead
   * anywhere, so its demand for a login proves nothing.
   */
  private static RuntimeException noneServes(List<Probed> failed, List<URI> configured) {
    List<Throwable> ofConfigured =
        failed.stream()
            .filter(probed -> configured.contains(probed.member.etcd.endpoint()))
            .map(probed -> Objects.requireNonNull(probed.failure))
            .toList();
    if (failed.stream().allMatch(probed -> probed.failure instanceof Member.OtherCluster)) {
      return new SourceLost(Member.describe(ofConfigured.getFirst()));
    }
    if (ofConfigured.stream().anyMatch(Member::needsLogin)) {
      return EtcdError.USER_EMPTY.exception();
    }
    String reasons =
        failed.stream()
            .map(probed ->
                (probed.failure instanceof Member.OtherCluster ? "" : probed.member + ": ")
                    + Member.describe(Objects.requireNonNull(probed.failure)))
            .collect(Collectors.joining("; "));
    return Status.UNAVAILABLE.withDescription(reasons).asRuntimeException();
  }

  /** Notes that the candidate has answered under an ownership. */
  public synchronized void verified(Member member, Ownership ownership) {
    Choice last = choice;
    if (last != null && last.member == member) {
      choice = new Choice(member, last.configured, last.clusterId, ownership.getTakeovers(), true);
      forgetFormer();
    }
  }

  /**
   * Gives a member up. Its running calls go on. The next connection reads the certificates again,
   * and doesn't inherit gRPC's backoff.
   */
  public synchronized void failed(Member member) {
    Choice last = choice;
    if (last != null && last.member == member) {
      drop(last);
    }
  }

  private void drop(@Nullable Choice last) {
    choice = null;
    if (last != null && last.verified) {
      forgetFormer();
      former = last;
      last.member.openNoConnection();
      last.member.etcd.closeWhenIdle();
    } else if (last != null) {
      last.member.closeWhenIdle();
    }
  }

  private void forgetFormer() {
    Choice last = former;
    former = null;
    if (last != null) {
      last.member.closeWhenIdle();
    }
  }

  /**
   * The member for renewals: the verified one, or else the one before. While etcd applies a large
   * deletion, no member answers a linearizable read, but leases are still renewed.
   */
  public @Nullable Member renewing(Ownership ownership) {
    Member ready = ready(ownership);
    Choice last = former;
    return ready == null
            && last != null
            && last.takeovers == ownership.getTakeovers()
            && last.clusterId == ownership.getSourceClusterId()
        ? last.member
        : ready;
  }

  /**
   * Another connection to a member, so that a large transfer doesn't delay the short calls. If it
   * doesn't answer, another member is looked for: its URL may lead elsewhere by now, although the
   * first connection still works.
   */
  public Member connectAgain(Member member, Ownership ownership) {
    Member again = connect(member.etcd.endpoint(), ownership.getSourceClusterId());
    var _ =
        again
            .answers()
            .thenAccept(answers -> {
              if (!answers) {
                replaceIfPossible(member, ownership);
              }
            });
    return again;
  }

  /**
   * Gives a member up once a new connection to any member has answered. Until then its open
   * connection may be the only one, as while DNS is down. Doesn't block.
   */
  public void replaceIfPossible(Member member, Ownership ownership) {
    if (chosen() == member && searching.compareAndSet(false, true)) {
      Thread.ofVirtual().name("rowan-search").start(() -> search(member, ownership));
    }
  }

  private void search(Member member, Ownership ownership) {
    try {
      firstServing(urls(ownership), ownership.getSourceClusterId(), answerMax).close();
      log.atInfo().addKeyValue("url", member).log("new connections to this member fail");
      failed(member);
    } catch (StatusRuntimeException | SourceLost | InterruptedException e) {
      log.debug("no new connection to the source works", e);
    } finally {
      searching.set(false);
    }
  }

  /** The member in use, even if it has not answered yet; null if there is none. */
  public @Nullable Member chosen() {
    Choice last = choice;
    return last == null ? null : last.member;
  }

  /** The verified member; null if there is none, or its connection is lost. */
  public @Nullable Member ready(Ownership ownership) {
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
    forgetFormer();
    Choice last = choice;
    if (last != null) {
      last.member.close();
    }
  }
}
