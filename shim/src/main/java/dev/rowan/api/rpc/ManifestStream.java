package dev.rowan.api.rpc;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.LogException;
import dev.rowan.features.history.HistoryManifests;
import dev.rowan.features.history.ManifestFile;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.store.access.ReadPermit;
import dev.rowan.store.host.Readers;
import io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * One call of the Manifests RPC. It gathers the requested Kubernetes objects, and then sends their
 * manifests as fast as the client can receive them.
 *
 * <p>The work runs on a reader thread in small steps, such as reading one page of objects, so that
 * other reads can run between the steps of a long call. Any thread may call {@link #resume} and
 * {@link #cancel}.
 */
final class ManifestStream {
  private final Readers readers;
  private final ServerCallStreamObserver<HistoryManifestsResponse> call;

  private @Nullable ReadPermit permit;

  /** The Kubernetes objects to send. Their memory stays reserved until the call finishes. */
  private @Nullable HistoryManifests objects;

  private @Nullable ManifestFile documents;
  private boolean running;
  private boolean done;

  ManifestStream(Readers readers, ServerCallStreamObserver<HistoryManifestsResponse> call) {
    this.readers = readers;
    this.call = call;
  }

  /** Starts the call. The instance must already have caught up, and the read must be authorized. */
  void start(ReadPermit granted, HistoryManifests manifests) {
    synchronized (this) {
      permit = granted;
      objects = manifests;
    }
    resume();
  }

  /** Resumes the call if the client is ready for more data and no step is already running. */
  void resume() {
    synchronized (this) {
      if (permit == null || running || done || !call.isReady()) {
        return;
      }
      running = true;
    }
    scheduleStep();
  }

  /**
   * Terminates the call after the client has cancelled it. If a step is running, that step detects
   * the cancellation itself.
   */
  void cancel() {
    synchronized (this) {
      if (running) {
        return;
      }
    }
    end();
  }

  private void scheduleStep() {
    try {
      readers.runStreamPart(_ -> step(), this::fail);
    } catch (EtcdException rejection) {
      fail(rejection);
    }
  }

  private void end() {
    HistoryManifests held;
    synchronized (this) {
      running = false;
      done = true;
      held = objects;
      objects = null;
      documents = null;
    }
    if (held != null) {
      held.close();
    }
  }

  private void step() throws LogException {
    HistoryManifests manifests = objects;
    ReadPermit granted = permit;
    if (call.isCancelled() || manifests == null || granted == null) {
      end();
      return;
    }
    ManifestFile remaining = documents;
    if (remaining == null && !manifests.readPage()) {
      remaining = manifests.file();
      documents = remaining;
    }
    if (remaining != null) {
      send(remaining, granted);
    }
    if (hasNextStep()) {
      scheduleStep();
    }
  }

  /**
   * Returns whether the next step should run immediately. If not, a later {@link #resume} or {@link
   * #cancel} continues or terminates the call.
   */
  private synchronized boolean hasNextStep() {
    running = !done && (call.isReady() || call.isCancelled());
    return running;
  }

  private void send(ManifestFile remaining, ReadPermit granted) {
    HistoryManifestsResponse part = remaining.nextPart();
    granted.confirm();
    if (!part.equals(HistoryManifestsResponse.getDefaultInstance())) {
      call.onNext(part);
    }
    if (remaining.isComplete()) {
      end();
      call.onCompleted();
    }
  }

  private void fail(Throwable error) {
    end();
    call.onError(error);
  }
}
