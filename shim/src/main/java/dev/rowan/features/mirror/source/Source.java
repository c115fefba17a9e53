package dev.rowan.features.mirror.source;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.net.client.LiveEtcd;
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
 * Tracks the members of the source, and chooses the one to use. Writes are sent to a member only
 * after a response has shown that it belongs to the expected cluster. Thread-safe; only {@link
 * #candidate} and {@link #transferFailed} may block.
 */
public final class Source implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Source.class);

  /**
   * Each group of URLs is probed before the next one, with a head start of the response timeout
   * divided by this number.
   */
  private static final int HEAD_START_DIVISOR = 6;

  /** Creates a connection to a URL. */
  public interface Connector {
    LiveEtcd connect(URI url) throws CommandException;
  }

  /**
   * The member in use, and the ownership state for which it was chosen. The member counts as
   * verified once it has responded.
   */
  private record Choice(
      SourceClient member,
      List<URI> configured,
      long clusterId,
      long takeovers,
      boolean verified) {}

  /** The result of a {@link SourceClient#probe}. */
  private record Probed(SourceClient member, @Nullable Throwable failure) {}

  private final List<URI> flagUrls;
  private final Connector connector;
  private final Duration answerMax;
  private volatile @Nullable Choice choice;

  /**
   * The last verified member that is no longer in use. It is kept for lease renewals until another
   * member is verified.
   */
  private volatile @Nullable Choice former;

  /** The URL that comes last when the next member is chosen, or null if there is none. */
  private volatile @Nullable URI avoided;

  private final AtomicBoolean searching = new AtomicBoolean();
  private boolean closed;

  /**
   * Creates a source without connecting to it.
   *
   * @param flagUrls the URLs given with {@code --follow}
   */
  public Source(List<URI> flagUrls, Connector connector, Duration answerMax) {
    this.flagUrls = flagUrls;
    this.connector = connector;
    this.answerMax = answerMax;
  }

  public SourceUrls urls(Ownership ownership) {
    List<URI> configured =
        ownership.getUrlsCount() == 0
            ? flagUrls
            : ownership.getUrlsList().stream().map(URI::create).toList();
    return new SourceUrls(configured, ownership.getMembersList());
  }

  /** Creates a new connection, which the caller must close. */
  public SourceClient connect(URI url, long clusterId) {
    LiveEtcd first = open(url);
    return new SourceClient(first, clusterId, answerMax, new Renewals(() -> open(url), first));
  }

  private LiveEtcd open(URI url) {
    try {
      return connector.connect(url);
    } catch (CommandException e) {
      throw Status.UNAVAILABLE.withDescription(e.getMessage()).asRuntimeException();
    }
  }

  /**
   * Returns the member in use or, if there is none, a new connection to the first healthy member.
   *
   * @param atMost the timeout for the members' responses
   * @throws SourceLostException if all URLs lead to a different cluster
   */
  public SourceClient candidate(Ownership ownership, Duration atMost) throws InterruptedException {
    SourceUrls urls = urls(ownership);
    long clusterId = ownership.getSourceClusterId();
    Choice last = choice;
    if (last != null && last.configured.equals(urls.configured()) && last.clusterId == clusterId) {
      return last.member;
    }
    SourceClient member = firstServing(urls, avoided, clusterId, atMost);
    synchronized (this) {
      avoided = null;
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
   * Probes all members concurrently, so that dead members cause no delay. Preferred members get a
   * head start.
   */
  private SourceClient firstServing(
      SourceUrls urls, @Nullable URI last, long clusterId, Duration atMost)
      throws InterruptedException {
    BlockingQueue<Probed> ended = new LinkedBlockingQueue<>();
    List<SourceClient> asked = new ArrayList<>();
    List<Probed> failed = new ArrayList<>();
    Deque<List<URI>> unasked = new ArrayDeque<>(urls.byPreference(last));
    try {
      while (failed.size() < asked.size() || !unasked.isEmpty()) {
        long waitNanos =
            failed.size() < asked.size() ? answerMax.toNanos() / HEAD_START_DIVISOR : 0;
        Probed probed = ended.poll(waitNanos, TimeUnit.NANOSECONDS);
        if (probed == null) {
          if (!unasked.isEmpty()) {
            unasked.remove().forEach(url -> asked.add(probe(url, clusterId, atMost, ended)));
          }
        } else if (probed.failure == null) {
          asked.remove(probed.member);
          return probed.member;
        } else {
          failed.add(probed);
        }
      }
      throw noUsableMember(failed, urls.configured());
    } finally {
      asked.forEach(SourceClient::close);
    }
  }

  private SourceClient probe(URI url, long clusterId, Duration atMost, Queue<Probed> ended) {
    SourceClient member = connect(url, clusterId);
    var _ =
        member
            .withTimeout(atMost)
            .probe()
            .whenComplete((_, failure) ->
                ended.add(new Probed(member, failure == null ? null : failure.getCause())));
    return member;
  }

  /**
   * Builds the exception to throw when no member is usable. The source is declared lost only if
   * every URL leads to a different cluster, because an unresponsive member may still belong to the
   * source. Authentication errors from discovered URLs are ignored, because such a URL may lead to
   * an unrelated server.
   */
  private static RuntimeException noUsableMember(List<Probed> failed, List<URI> configured) {
    List<Throwable> ofConfigured =
        failed.stream()
            .filter(probed -> configured.contains(probed.member.etcd.endpoint()))
            .map(probed -> Objects.requireNonNull(probed.failure))
            .toList();
    if (failed.stream().allMatch(probed -> probed.failure instanceof SourceClient.OtherCluster)) {
      return new SourceLostException(SourceClient.describe(ofConfigured.getFirst()));
    }
    if (ofConfigured.stream().anyMatch(SourceClient::needsLogin)) {
      return EtcdError.USER_EMPTY.exception();
    }
    String reasons =
        failed.stream()
            .map(probed ->
                (probed.failure instanceof SourceClient.OtherCluster ? "" : probed.member + ": ")
                    + SourceClient.describe(Objects.requireNonNull(probed.failure)))
            .collect(Collectors.joining("; "));
    return Status.UNAVAILABLE.withDescription(reasons).asRuntimeException();
  }

  /** Records that the chosen member has responded, and can be used under the given ownership. */
  public synchronized void verified(SourceClient member, Ownership ownership) {
    Choice last = choice;
    if (last != null && last.member == member) {
      choice = new Choice(member, last.configured, last.clusterId, ownership.getTakeovers(), true);
      forgetFormer();
    }
  }

  /**
   * Stops using a member, but lets its in-flight calls finish. The next connection reloads the
   * certificates, and doesn't inherit gRPC's backoff.
   */
  public synchronized void failed(SourceClient member) {
    Choice last = choice;
    if (last != null && last.member == member) {
      drop(last);
    }
  }

  /**
   * Stops using a member like {@link #failed}, and prefers any other member as its successor. A
   * member that delivers no data can still respond to probes, for example if its route loses large
   * packets, so it would otherwise be chosen again.
   */
  public synchronized void avoid(SourceClient member) {
    if (chosen() == member) {
      avoided = member.etcd.endpoint();
      drop(choice);
    }
  }

  /** Leaves a member that didn't deliver events or a snapshot, if another member responds. */
  public void transferFailed(SourceClient member, Ownership ownership) throws InterruptedException {
    URI url = member.etcd.endpoint();
    try (SourceClient found =
        firstServing(urls(ownership), url, ownership.getSourceClusterId(), answerMax)) {
      if (!found.etcd.endpoint().equals(url)) {
        avoid(member);
      }
    } catch (StatusRuntimeException | SourceLostException e) {
      log.debug("no other member of the source responds", e);
    }
  }

  private void drop(@Nullable Choice last) {
    choice = null;
    if (last != null && last.verified) {
      forgetFormer();
      former = last;
      last.member.stopOpeningConnections();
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
   * Returns the member to send lease renewals to: the verified member, or the previous one if there
   * is none. The fallback is needed while etcd applies a large deletion. No member can be verified
   * then, because linearizable reads hang, but renewals still work.
   */
  public @Nullable SourceClient memberForRenewals(Ownership ownership) {
    SourceClient ready = ready(ownership);
    Choice last = former;
    return ready == null
            && last != null
            && last.takeovers == ownership.getTakeovers()
            && last.clusterId == ownership.getSourceClusterId()
        ? last.member
        : ready;
  }

  /**
   * Opens a second connection to a member, so that a large transfer doesn't delay short calls. If
   * the new connection doesn't respond, starts looking for another member. Although the first
   * connection still works, the URL may now point to a different server.
   */
  public SourceClient openSecondConnection(SourceClient member, Ownership ownership) {
    SourceClient again = connect(member.etcd.endpoint(), ownership.getSourceClusterId());
    var _ =
        again
            .isResponsive()
            .thenAccept(answers -> {
              if (!answers) {
                replaceIfPossible(member, ownership);
              }
            });
    return again;
  }

  /**
   * Stops using a member as soon as a new connection to any member succeeds. Until then the
   * existing connection is kept because it may be the only one that works, for example while DNS is
   * down. Doesn't block.
   */
  public void replaceIfPossible(SourceClient member, Ownership ownership) {
    if (chosen() == member && searching.compareAndSet(false, true)) {
      Thread.ofVirtual().name("rowan-search").start(() -> search(member, ownership));
    }
  }

  private void search(SourceClient member, Ownership ownership) {
    try {
      firstServing(urls(ownership), null, ownership.getSourceClusterId(), answerMax).close();
      log.atInfo().addKeyValue("url", member).log("new connections to this member are failing");
      failed(member);
    } catch (StatusRuntimeException | SourceLostException | InterruptedException e) {
      log.debug("all new connections to the source failed", e);
    } finally {
      searching.set(false);
    }
  }

  /** Returns the member in use, even if it hasn't been verified yet, or null if there is none. */
  public @Nullable SourceClient chosen() {
    Choice last = choice;
    return last == null ? null : last.member;
  }

  /** Returns the verified member, or null if there is none or its connection has been lost. */
  public @Nullable SourceClient ready(Ownership ownership) {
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
