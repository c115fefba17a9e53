package dev.rowan.store.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.memory.Reservation;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RangeStreamResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.access.ReadPermit;
import dev.rowan.store.apply.ResponseRows;
import dev.rowan.store.apply.Selection;
import dev.rowan.store.index.KeyIndexView;
import io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * A single RangeStream call. It sends a range in chunks, each as soon as the client is ready to
 * receive it. All chunks are read at the revision that was current for the first chunk (KV-23).
 *
 * <p>A reader thread builds one chunk at a time. Any thread may call {@link #resume}.
 */
final class RangeStream {
  /**
   * The number of keys in the first chunk. The number is then doubled or halved until chunks have
   * the target size (KV-21).
   */
  private static final int FIRST_CHUNK_KEYS = 10;

  /** A chunk ends early at this multiple of the target size, in case its values are much larger. */
  private static final int CHUNK_FACTOR_MAX = 16;

  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  private final KvReads reads;
  private final RangeRequest request;
  private final int chunkBytesWanted;
  private final ServerCallStreamObserver<RangeStreamResponse> call;

  private @Nullable ReadPermit permit;
  private long headerRevision;
  private long revision;
  private ByteString nextKey;
  private long keysRemaining;
  private long total = -1;
  private int chunkKeys = FIRST_CHUNK_KEYS;
  private boolean running;
  private boolean done;

  RangeStream(
      KvReads reads,
      RangeRequest request,
      int chunkBytesWanted,
      ServerCallStreamObserver<RangeStreamResponse> call) {
    this.reads = reads;
    this.request = request;
    this.chunkBytesWanted = chunkBytesWanted;
    this.call = call;
    this.nextKey = request.getKey();
    this.keysRemaining = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
  }

  /** Starts sending. Called once the index has caught up and the permission has been checked. */
  void start(ReadPermit permit) {
    synchronized (this) {
      this.permit = permit;
      headerRevision = reads.index().view().revision();
      revision = request.getRevision() > 0 ? request.getRevision() : headerRevision;
    }
    resume();
  }

  /** Resumes sending if the client is ready, unless a chunk is already being built. */
  void resume() {
    synchronized (this) {
      if (permit == null || running || done || !call.isReady()) {
        return;
      }
      running = true;
    }
    try {
      reads.largeReads().runStreamPart(this::sendWhileReady, this::fail);
    } catch (EtcdException rejection) {
      fail(rejection);
    }
  }

  private synchronized void markDone() {
    running = false;
    done = true;
  }

  private void sendWhileReady(Reservation memory) throws LogException {
    while (!done && !call.isCancelled()) {
      sendChunk(memory);
      memory.close();
      synchronized (this) {
        if (!done && !call.isReady()) {
          running = false;
          return;
        }
      }
    }
  }

  private void fail(Throwable error) {
    markDone();
    call.onError(error);
  }

  private void sendChunk(Reservation memory) throws LogException {
    KeyIndexView now = reads.index().view();
    var read = ResponseRows.ofRead(reads.values(), memory, () -> {});
    var room =
        new Selection.Room(
            Math.min(read.bytesLeft() / 4, (long) CHUNK_FACTOR_MAX * chunkBytesWanted), true);
    Selection selection =
        Selection.of(chunkRequest(), now, now.revision(), now.compactRevision(), room);
    @Nullable KeyValue[] rows = read.read(selection.refs());
    RangeResponse.Builder chunk = selection.buildResponse(rows);
    if (total < 0) {
      total = chunk.getCount();
    }
    boolean last =
        request.getCountOnly() || !chunk.getMore() || chunk.getKvsCount() >= keysRemaining;
    advance(chunk);
    RangeResponse.Builder message = RangeResponse.newBuilder().addAllKvs(chunk.getKvsList());
    if (last) {
      message
          .setHeader(reads.identity().header(headerRevision))
          .setCount(total)
          .setMore(!request.getCountOnly() && chunk.getMore());
    }
    if (permit != null) {
      permit.confirm();
    }
    call.onNext(RangeStreamResponse.newBuilder().setRangeResponse(message).build());
    if (last) {
      markDone();
      call.onCompleted();
    }
  }

  private RangeRequest chunkRequest() {
    return request.toBuilder()
        .setKey(nextKey)
        .setRevision(revision)
        .setLimit(Math.min(keysRemaining, chunkKeys))
        .setSortTarget(SortTarget.KEY)
        .build();
  }

  private void advance(RangeResponse.Builder chunk) {
    int keys = chunk.getKvsCount();
    if (keys == 0) {
      return;
    }
    keysRemaining -= keys;
    nextKey = chunk.getKvs(keys - 1).getKey().concat(ZERO);
    nextKey = UnsafeByteOperations.unsafeWrap(nextKey.toByteArray());
    long bytes = 0;
    for (KeyValue kv : chunk.getKvsList()) {
      bytes += kv.getSerializedSize();
    }
    if (bytes < chunkBytesWanted) {
      chunkKeys = 2 * keys;
    } else if (bytes > 4L * chunkBytesWanted) {
      chunkKeys = Math.max(1, chunkKeys / 2);
    }
  }
}
