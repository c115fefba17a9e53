package dev.rowan.it.linearizability;

import dev.rowan.it.Client;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.it.linearizability.WatchRecord.Arrival;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A watcher that resumes in the same way as etcd's clients. When its stream breaks, it reconnects
 * to a random instance and continues after the last complete revision. If that revision has been
 * compacted, it continues at the compact revision. Each stream is recorded separately. The watcher
 * runs on one thread, while another thread calls {@link #finish}.
 */
final class Watch implements Runnable {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration FINISH_MAX = Duration.ofSeconds(60);

  private final String name;
  private final List<Instance> instances;
  private final SplittableRandom random;
  private final int responsesMax;
  private final CountDownLatch finishing = new CountDownLatch(1);
  private final List<WatchRecord> records = new ArrayList<>();
  private final List<String> findings = new ArrayList<>();

  private int instance;
  private WatchCreateRequest request;
  private long complete;
  private int responses;
  private boolean created;
  private boolean stopped;
  private volatile long last;
  private volatile long deadlineNanos;

  /**
   * Creates a watcher. {@link #run} starts it.
   *
   * @param instance the index of the instance to connect to first
   * @param responsesMax the number of responses after which the watcher stops
   */
  Watch(
      String name,
      List<Instance> instances,
      int instance,
      SplittableRandom random,
      WatchCreateRequest request,
      int responsesMax) {
    this.name = name;
    this.instances = instances;
    this.instance = instance;
    this.random = random;
    this.request = request;
    this.responsesMax = responsesMax;
    // The server sends no events before the start revision, and no progress notifications until it
    // has reached that revision.
    complete = Math.max(0, request.getStartRevision() - 1);
  }

  @Override
  public void run() {
    while (!stopped) {
      stream();
      instance = random.nextInt(instances.size());
    }
  }

  /** Makes the watcher stop once it has received everything up to the given revision. */
  void finish(long revision) {
    last = revision;
    deadlineNanos = System.nanoTime() + FINISH_MAX.toNanos();
    finishing.countDown();
  }

  /** Returns one record per stream. Call only after {@link #run} has returned. */
  List<WatchRecord> records() {
    return records;
  }

  /**
   * Returns the violations that the watcher detected itself and that don't show in its recorded
   * responses. Call only after {@link #run} has returned.
   */
  List<String> findings() {
    return findings;
  }

  private void stream() {
    Instance at = instances.get(instance);
    List<Arrival> arrivals = new ArrayList<>();
    records.add(new WatchRecord(name + " at " + at.incarnation(), request, arrivals));
    try (Client client = at.client();
        WatchSession session = client.watch()) {
      created = false;
      session.create(request.toBuilder());
      follow(session, arrivals);
      if (complete > 0) {
        request = request.toBuilder().setStartRevision(complete + 1).build();
      }
      var _ = finishing.await(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      stopped = true;
    }
  }

  /** Reads responses until the stream ends or the watcher stops. */
  private void follow(WatchSession session, List<Arrival> arrivals) {
    while (!stopped) {
      boolean finishRequested = finishing.getCount() == 0;
      switch (session.poll(POLL).orElse(null)) {
        case null -> {
          if (finishRequested || random.nextInt(5) == 0) {
            session.progress();
          }
        }
        case Received.Response<WatchResponse>(WatchResponse response) -> {
          arrivals.add(new Arrival(System.nanoTime(), response));
          advance(response);
          if (response.getCanceled()) {
            stopIfFinished(finishRequested);
            return;
          }
        }
        case Received.End<WatchResponse> end -> {
          checkEndStatus(end.status());
          stopIfFinished(finishRequested);
          return;
        }
      }
      stopIfFinished(finishRequested);
    }
  }

  private void stopIfFinished(boolean finishRequested) {
    if (!stopped && finishRequested) {
      stopped = complete >= last;
      if (!stopped && System.nanoTime() - deadlineNanos > 0) {
        findings.add(
            "%s reached only revision %s; expected %s: %s"
                .formatted(name, complete, last, records.getLast()));
        stopped = true;
      }
    }
  }

  private void advance(WatchResponse response) {
    responses++;
    boolean wholeEvents = response.getEventsCount() > 0 && !response.getFragment();
    if (response.getCanceled()) {
      complete = Math.max(complete, response.getCompactRevision() - 1);
    } else if (response.getCreated()) {
      created = true;
      if (request.getStartRevision() == 0) {
        complete = Math.max(complete, response.getHeader().getRevision());
      }
    } else if (wholeEvents) {
      int count = response.getEventsCount();
      complete = Math.max(complete, response.getEvents(count - 1).getKv().getModRevision());
    } else if (response.getEventsCount() == 0 && created) {
      complete = Math.max(complete, response.getHeader().getRevision());
    }
    if (responses >= responsesMax && !response.getFragment()) {
      stopped = true;
    }
  }

  /** Reports a violation if the stream ended with a non-retryable status. */
  private void checkEndStatus(Status status) {
    String text = String.valueOf(status.getDescription());
    boolean broken =
        switch (status.getCode()) {
          case UNAVAILABLE, CANCELLED -> true;
          case INTERNAL, UNKNOWN -> !text.startsWith("rowan:");
          default -> Responses.isLearnerRejection(status);
        };
    if (!broken) {
      findings.add(name + " ended with " + status);
    }
  }
}
