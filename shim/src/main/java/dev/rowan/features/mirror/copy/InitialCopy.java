package dev.rowan.features.mirror.copy;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.CommandException.Unverified;
import dev.rowan.base.command.TempFile;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.transfer.Imported;
import dev.rowan.features.backup.transfer.LiveImport;
import dev.rowan.features.mirror.source.MirrorConfig;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceWatch;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.support.Throttle;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the initial copy, which loads the source's snapshot into an empty store. Before
 * requesting the snapshot, it opens a watch on the same member. The watch buffers later events,
 * which the source could otherwise compact during a long import. Used by the thread that starts the
 * server.
 */
public final class InitialCopy implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(InitialCopy.class);

  /** The minimum interval between log lines about progress or about an unresponsive source. */
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(5);

  private final List<URI> urls;
  private final Source.Connector connector;
  private final StoreConfig store;
  private final CompletableFuture<Void> stopRequested;
  private final Throttle logThrottle = new Throttle(LOG_INTERVAL);
  private volatile double done = 1;
  private @Nullable SourceWatch watch;
  private @Nullable String comparison;

  /**
   * Prepares the initial copy.
   *
   * @param stopRequested aborts the copy when it completes
   */
  public InitialCopy(
      MirrorConfig config, StoreConfig store, CompletableFuture<Void> stopRequested) {
    this(config.urls(), config::connect, store, stopRequested);
  }

  public InitialCopy(
      List<URI> urls,
      Source.Connector connector,
      StoreConfig store,
      CompletableFuture<Void> stopRequested) {
    this.urls = urls;
    this.connector = connector;
    this.store = store;
    this.stopRequested = stopRequested;
  }

  /**
   * Returns the fraction of the copy that is complete, from 0 to 1. May be called from any thread.
   */
  public double done() {
    return done;
  }

  /**
   * Copies the source, unless another instance does so first.
   *
   * @return false if no member responds, in which case the caller should retry
   * @throws StartException if Rowan can't follow this source, or if the copy fails
   */
  public boolean attempt(Endpoint target) throws LogException, StartException {
    done = 0;
    List<SourceClient> members = new ArrayList<>();
    try {
      for (URI url : urls) {
        members.add(
            new SourceClient(
                connector.connect(url), SourceClient.ANY_CLUSTER, MirrorTiming.RESPONSE_TIMEOUT));
      }
      Map<SourceClient, StatusResponse> responsive = responsive(members);
      if (responsive.isEmpty()) {
        return false;
      }
      copyFromAny(responsive, target);
      done = 1;
      return true;
    } catch (StatusRuntimeException e) {
      log.atWarn()
          .addKeyValue("error", SourceClient.describe(e))
          .log("a check of the source failed");
      return false;
    } catch (CommandException e) {
      throw new StartException("--follow: " + e.getMessage(), e);
    } finally {
      SourceWatch open = watch;
      if (open != null) {
        open.takeOwnershipOfConnection();
        members.remove(open.member);
      }
      members.forEach(SourceClient::closeWhenIdle);
    }
  }

  /** Checks each member, and returns the status of every member that responds. */
  private Map<SourceClient, StatusResponse> responsive(List<SourceClient> members)
      throws CommandException {
    Map<SourceClient, StatusResponse> responsive = new LinkedHashMap<>();
    List<String> errors = new ArrayList<>();
    for (SourceClient member : members) {
      try {
        StatusResponse status = SourceChecks.checkServable(member, store.quota());
        SourceChecks.checkAlarms(member, Ownership.getDefaultInstance());
        responsive.put(member, status);
      } catch (StatusRuntimeException e) {
        errors.add(member + ": " + SourceClient.describe(e));
      }
    }
    if (responsive.values().stream().map(s -> s.getHeader().getClusterId()).distinct().count()
        > 1) {
      throw new CommandException(responsive.keySet() + " are members of different clusters");
    }
    if (!errors.isEmpty() && (logThrottle.tryAcquire() || !responsive.isEmpty())) {
      log.atWarn()
          .addKeyValue("errors", errors)
          .log("members of the source don't answer. Check --follow and its TLS flags");
    }
    return responsive;
  }

  /**
   * Tries the members in order until one delivers its snapshot. A member can respond to checks and
   * still fail every download, for example if its route loses large packets.
   */
  private void copyFromAny(Map<SourceClient, StatusResponse> members, Endpoint target)
      throws CommandException, LogException {
    int untried = members.size();
    for (Map.Entry<SourceClient, StatusResponse> member : members.entrySet()) {
      untried--;
      try {
        copy(member.getKey(), member.getValue(), target);
        return;
      } catch (CommandException e) {
        if (untried == 0 || stopRequested.isDone() || !LiveImport.isFailedDownload(e)) {
          throw e;
        }
        log.atWarn()
            .addKeyValue("error", e.getMessage())
            .log("cannot download this member's snapshot; trying the next URL of --follow");
      }
    }
  }

  private void copy(SourceClient member, StatusResponse status, Endpoint target)
      throws CommandException, LogException {
    try (DatabaseLog empty = target.open(false)) {
      if (!empty.head().isFresh()) {
        return;
      }
      SourceChecks.checkSpace(status, target);
      empty.markMirror(true);
    }
    Stream.of(
            SourceChecks.largerRequests(member, store.limits()),
            SourceChecks.longerTransactions(member, store.limits()))
        .filter(Objects::nonNull)
        .forEach(problem ->
            log.atWarn()
                .addKeyValue("problem", problem)
                .log("the source has higher request limits than Rowan"));
    // The status may predate a long, failed download from another member, and the source may have
    // compacted its revision since.
    long revision = member.revision();
    Ownership ownership =
        Ownership.newBuilder()
            .setPhase(Ownership.Phase.FOLLOWING)
            .setSourceClusterId(status.getHeader().getClusterId())
            .addAllMembers(member.members())
            .build();
    log.atInfo().addKeyValue("url", member).log("copying the source");
    close();
    watch =
        SourceWatch.open(
            member, revision + 1, TempFile.nearestExistingDirectory(target.spoolDirectory()));
    var copying = new CompletableFuture<Void>();
    var _ =
        CompletableFuture.anyOf(stopRequested, copying).thenRun(() -> abortIfStopRequested(member));
    try {
      Imported imported =
          LiveImport.initializeMirror(
              member.etcd, target, MirrorRows.row(ownership), this::progress);
      log.atInfo()
          .addKeyValue("revision", imported.report().head().revision())
          .addKeyValue("check", imported.note())
          .log("copied the source");
      comparison = imported.isVerified() ? imported.note() : null;
      if (imported.report().head().revision() < revision) {
        // The watch is discarded because it would miss the events right after the snapshot. This
        // can happen behind a load balancer, where the snapshot may come from a lagging member.
        close();
      }
    } catch (CancellationException e) {
      throw new CommandException("shutdown was requested during the initial copy", e);
    } catch (CommandException e) {
      close();
      if (!lostToAnotherInstance(target, e)) {
        throw e;
      }
      log.atInfo()
          .addKeyValue("error", e.getMessage())
          .log("another instance has already copied the source");
    } finally {
      copying.complete(null);
    }
  }

  private void abortIfStopRequested(SourceClient member) {
    if (stopRequested.isDone()) {
      member.close();
    }
  }

  /**
   * Returns whether the copy failed because of another instance. That instance either committed its
   * own copy first, or appended to the store while this copy was being verified.
   */
  private static boolean lostToAnotherInstance(Endpoint target, CommandException failure)
      throws LogException {
    try (RevisionLog opened = target.open(false)) {
      boolean uncommitted =
          failure.getCause() instanceof LogException && !(failure instanceof Unverified);
      return opened.head().position()
          > (uncommitted ? Head.FRESH_POSITION : Head.BULK_LOADED_POSITION);
    }
  }

  private void progress(long part, long all) {
    if (stopRequested.isDone()) {
      throw new CancellationException();
    }
    done = all <= 0 ? 0 : Math.min(1, (double) part / all);
    if (logThrottle.tryAcquire()) {
      log.atInfo()
          .addKeyValue("percent", (int) (100 * done))
          .log("the initial copy is in progress");
    }
  }

  /**
   * Returns a description of how the copy was verified against the source. Returns null if the copy
   * wasn't verified, or was made by another process.
   */
  public @Nullable String comparison() {
    return comparison;
  }

  /**
   * Hands over the watch that was opened during the copy. Returns null if this process made no
   * copy.
   */
  public @Nullable SourceWatch takeWatch() {
    SourceWatch taken = watch;
    watch = null;
    return taken;
  }

  @Override
  public void close() {
    SourceWatch open = takeWatch();
    if (open != null) {
      open.close();
    }
  }
}
