package dev.rowan.api.rpc;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.rowanpb.HistoryManifestsResponse;
import dev.rowan.store.ReadPermit;
import dev.rowan.store.history.HistoryManifests;
import dev.rowan.store.history.ManifestFile;
import dev.rowan.store.host.Readers;
import io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * One Manifests call. It collects the objects, and then sends their documents as the client has
 * room for them.
 *
 * <p>A reader's thread does one piece at a time, such as a page of objects. Between the pieces of a
 * long call, other reads get their turn. Any thread may call {@link #resume} and {@link #cancel}.
 */
final class ManifestStream {
  private final Readers readers;
  private final ServerCallStreamObserver<HistoryManifestsResponse> call;

  private @Nullable ReadPermit permit;

  /** Holds memory until the end of the call. */
  private @Nullable HistoryManifests objects;

  private @Nullable ManifestFile documents;
  private boolean running;
  private boolean done;

  ManifestStream(Readers readers, ServerCallStreamObserver<HistoryManifestsResponse> call) {
    this.readers = readers;
    this.call = call;
  }

  /** Begins, once the read is linearizable and permitted. */
  void start(ReadPermit granted, HistoryManifests wanted) {
    synchronized (this) {
      permit = granted;
      objects = wanted;
    }
    resume();
  }

  /** Continues when the client has room, unless that is in progress. */
  void resume() {
    synchronized (this) {
      if (permit == null || running || done || !call.isReady()) {
        return;
      }
      running = true;
    }
    runPiece();
  }

  /** Ends the call after its client has left. A piece that runs meanwhile notices by itself. */
  void cancel() {
    synchronized (this) {
      if (running) {
        return;
      }
    }
    end();
  }

  private void runPiece() {
    try {
      readers.runPiece(this::piece, this::fail);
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

  private void piece() throws LogException {
    HistoryManifests wanted = objects;
    ReadPermit granted = permit;
    if (call.isCancelled() || wanted == null || granted == null) {
      end();
      return;
    }
    ManifestFile left = documents;
    if (left == null && !wanted.readPage()) {
      left = wanted.file();
      documents = left;
    }
    if (left != null) {
      send(left, granted);
    }
    if (hasNextPiece()) {
      runPiece();
    }
  }

  /**
   * Whether another piece follows now. If not, {@link #resume} or {@link #cancel} does the rest.
   */
  private synchronized boolean hasNextPiece() {
    running = !done && (call.isReady() || call.isCancelled());
    return running;
  }

  private void send(ManifestFile left, ReadPermit granted) {
    HistoryManifestsResponse part = left.nextPart();
    granted.confirm();
    if (!part.equals(HistoryManifestsResponse.getDefaultInstance())) {
      call.onNext(part);
    }
    if (left.isComplete()) {
      end();
      call.onCompleted();
    }
  }

  private void fail(Throwable error) {
    end();
    call.onError(error);
  }
}
