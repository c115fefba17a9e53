package dev.rowan.features.mirror.source;

import dev.rowan.base.command.TempFile;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.store.MirrorStore;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadline;
import dev.rowan.support.Memory;
import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A watch on all keys of the source. It never applies backpressure to the source, because a
 * compaction cancels a watcher that has fallen behind. Instead, unconsumed responses are spilled to
 * a temporary file. The file is needed during the initial copy, and while the database is slow or
 * unavailable.
 *
 * <p>gRPC's threads add responses, and a single thread consumes them.
 */
public final class SourceWatch
    implements ClientResponseObserver<WatchRequest, WatchResponse>, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SourceWatch.class);

  /**
   * The heap for the responses buffered in memory. It also limits the events returned by one call
   * of {@link #take}, unless they belong to one revision.
   */
  private static final long MEMORY_BYTES_MAX = Math.min(4L << 20, Memory.HEAP_BYTES / 32);

  /**
   * The maximum size of one response. gRPC buffers a response off-heap until it has arrived
   * completely.
   */
  private static final int RESPONSE_BYTES_MAX =
      Math.clamp(Memory.HEAP_BYTES / 4, 32 << 20, 1 << 30);

  /**
   * The maximum size of the temporary file. If the file fills up, the watch delivers the buffered
   * events and then fails.
   */
  private static final long FILE_BYTES_MAX = 8L << 30;

  /** The number of responses that gRPC reads ahead, to avoid a thread switch for every response. */
  private static final int RESPONSES_AHEAD = 32;

  /**
   * The most events of one revision that a watch with fragmented responses waits for. etcd then
   * sends only a few thousand deletions a second, so clients' requests would time out meanwhile.
   */
  private static final int FRAGMENTED_EVENTS_MAX = 20_000;

  public final SourceClient member;
  private final boolean fragmented;
  private final Path directory;
  private final Deque<WatchResponse> memory = new ArrayDeque<>();
  private long memoryBytes;
  private final AtomicBoolean active = new AtomicBoolean(true);

  /** The file that buffers the responses that didn't fit in memory, or null if there are none. */
  private @Nullable TempFile file;

  private long readBytes;
  private long writtenBytes;
  private @Nullable RuntimeException terminationCause;
  private @Nullable ClientCallStreamObserver<WatchRequest> call;

  /** The events received so far for a revision that continues in the next fragment. */
  private List<Event> unfinished = new ArrayList<>();

  private volatile boolean ownsConnection;

  /**
   * The last probe of the connection, or null if the watch has made progress since then. Used only
   * by the consuming thread.
   */
  private @Nullable CompletableFuture<Boolean> probe;

  /** Indicates that a compaction has removed events that the watch needs. */
  public static final class Compacted extends StatusRuntimeException {
    private static final long serialVersionUID = 1;

    public final long compactRevision;

    Compacted(long compactRevision) {
      super(EtcdError.COMPACTED.status());
      this.compactRevision = compactRevision;
    }
  }

  /** Indicates that a revision has too many events to wait for, or to fit in memory. */
  public static final class TooLarge extends StatusRuntimeException {
    private static final long serialVersionUID = 1;

    public final long revision;

    TooLarge(long revision) {
      super(
          Status.RESOURCE_EXHAUSTED.withDescription(
              "the source's revision " + revision + " changes too many keys"));
      this.revision = revision;
    }
  }

  private SourceWatch(SourceClient member, boolean fragmented, Path directory) {
    this.member = member;
    this.fragmented = fragmented;
    this.directory = directory;
  }

  /**
   * Opens a watch without blocking.
   *
   * @param directory the directory for the temporary file
   */
  public static SourceWatch open(SourceClient member, long fromRevision, Path directory) {
    return open(member, fromRevision, directory, false);
  }

  /**
   * Opens a watch, optionally with fragmented responses. Without fragmentation, an oversized
   * response fails the watch with RESOURCE_EXHAUSTED. With fragmentation, etcd takes minutes to
   * send a large range deletion.
   */
  public static SourceWatch open(
      SourceClient member, long fromRevision, Path directory, boolean fragments) {
    return open(member, from(fromRevision).setFragment(fragments), directory);
  }

  /** Opens a watch whose events include the previous state of each key. */
  public static SourceWatch withPrevious(SourceClient member, long fromRevision, Path directory) {
    return open(member, from(fromRevision).setPrevKv(true), directory);
  }

  private static WatchCreateRequest.Builder from(long revision) {
    return WatchCreateRequest.newBuilder()
        .setKey(SourceClient.ALL)
        .setRangeEnd(SourceClient.ALL)
        .setStartRevision(revision);
  }

  private static SourceWatch open(
      SourceClient member, WatchCreateRequest.Builder create, Path directory) {
    var watch = new SourceWatch(member, create.getFragment(), directory);
    MethodDescriptor<WatchRequest, WatchResponse> whole = WatchGrpc.getWatchMethod();
    var parts = new ResponseSplitter(MEMORY_BYTES_MAX, watch::add);
    CallOptions options =
        CallOptions.DEFAULT
            .withMaxInboundMessageSize(RESPONSE_BYTES_MAX)
            .withStreamTracerFactory(watch.new ProgressTracerFactory());
    var _ =
        ClientCalls.asyncBidiStreamingCall(
            member
                .channelRequiringLeader()
                .newCall(whole.toBuilder().setResponseMarshaller(parts).build(), options),
            watch);
    watch.send(WatchRequest.newBuilder().setCreateRequest(create).build());
    return watch;
  }

  /**
   * Sends a request unless the call has already failed, because gRPC throws if a request is sent
   * after cancellation.
   */
  private synchronized void send(WatchRequest request) {
    if (terminationCause == null) {
      Objects.requireNonNull(call).onNext(request);
    }
  }

  /**
   * Records progress whenever any bytes arrive, because a large response can take minutes over a
   * slow link.
   */
  private final class ProgressTracerFactory extends ClientStreamTracer.Factory {
    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void inboundWireSize(long bytes) {
          if (bytes > 0) {
            active.set(true);
          }
        }
      };
    }
  }

  @Override
  public synchronized void beforeStart(ClientCallStreamObserver<WatchRequest> started) {
    call = started;
    started.disableAutoRequestWithInitial(RESPONSES_AHEAD);
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
    add(response);
    if (terminationCause == null) {
      Objects.requireNonNull(call).request(1);
    }
  }

  private synchronized void add(WatchResponse response) {
    if (terminationCause != null) {
      return;
    }
    active.set(true);
    try {
      if (file == null && memoryBytes < MEMORY_BYTES_MAX) {
        buffer(response);
      } else {
        write(response);
      }
      notifyAll();
    } catch (IOException e) {
      end(unavailable("buffering the source's events in a file: " + e.getMessage()));
    }
  }

  private void buffer(WatchResponse response) {
    memory.add(response);
    memoryBytes += heapBytes(response);
  }

  private static long heapBytes(WatchResponse response) {
    return response.getSerializedSize() + response.getEventsCount() * MirrorStore.EVENT_BYTES;
  }

  private void write(WatchResponse response) throws IOException {
    if (writtenBytes > FILE_BYTES_MAX) {
      throw new IOException("the file has reached " + FILE_BYTES_MAX + " bytes");
    }
    if (file == null) {
      file = TempFile.openShortLived(directory);
    }
    int size = response.getSerializedSize();
    file.write(
        ByteBuffer.allocate(Integer.BYTES + size).putInt(size).put(response.toByteArray()).flip());
    writtenBytes += Integer.BYTES + size;
  }

  @Override
  public void onError(Throwable failure) {
    end(Status.fromThrowable(failure).asRuntimeException());
  }

  @Override
  public void onCompleted() {
    end(unavailable("the source closed the watch"));
  }

  private static StatusRuntimeException unavailable(String reason) {
    return Status.UNAVAILABLE.withDescription(reason).asRuntimeException();
  }

  private synchronized void end(RuntimeException reason) {
    if (terminationCause == null) {
      terminationCause = reason;
      Objects.requireNonNull(call).cancel("the watch is no longer needed", null);
      notifyAll();
    }
  }

  /**
   * Removes and returns the next events in order. The events of one revision are always returned
   * together.
   *
   * @param fits tests whether there is memory for the events that a revision has so far
   * @return the events, or an empty list if none arrived in time
   * @throws TooLarge if the next revision fails that test, or would take too long to arrive. The
   *     watch must then be closed
   * @throws StatusRuntimeException if the watch has terminated and all its events have been
   *     consumed
   */
  public List<Event> take(Duration atMost, Predicate<List<Event>> fits)
      throws InterruptedException {
    List<Event> events = unfinished;
    boolean fragment = true;
    for (WatchResponse response : responses(atMost)) {
      events.addAll(response.getEventsList());
      fragment = response.getEventsCount() == 0 ? fragment : response.getFragment();
    }
    int first = 0;
    while (first < events.size() && revision(events.get(first)) == revision(events.getFirst())) {
      first++;
    }
    if ((fragmented && first > FRAGMENTED_EVENTS_MAX)
        || (first > 0 && !fits.test(events.subList(0, first)))) {
      throw new TooLarge(revision(events.getFirst()));
    }
    if (fragment && first == events.size()) {
      return List.of();
    }
    int whole = events.size();
    while (fragment && whole > 0 && revision(events.get(whole - 1)) == revision(events.getLast())) {
      whole--;
    }
    unfinished = new ArrayList<>(events.subList(whole, events.size()));
    return events.subList(0, whole);
  }

  /** Returns whether {@link #take} would have to wait for the source. */
  public synchronized boolean isDrained() {
    return memory.isEmpty() && file == null;
  }

  /**
   * Returns whether the watch was opened, or any data arrived, since the last call of this method.
   */
  public boolean hasProgressed() {
    boolean progressed = active.getAndSet(false);
    if (progressed) {
      probe = null;
    }
    return progressed;
  }

  /** Makes {@link #close} also close the connection to the member. */
  public void takeOwnershipOfConnection() {
    ownsConnection = true;
  }

  /**
   * Returns whether the last probe of the watch's connection failed. If it didn't, starts a new
   * probe unless one is still running. The watch probes its own connection, because a load balancer
   * may route other connections to other members. Doesn't block.
   */
  public boolean isConnectionLost() {
    if (probe != null && !probe.getNow(true)) {
      return true;
    }
    if (probe == null || probe.isDone()) {
      probe = member.isResponsive();
    }
    return false;
  }

  public static long revision(Event event) {
    return event.getKv().getModRevision();
  }

  private synchronized List<WatchResponse> responses(Duration atMost) throws InterruptedException {
    // The system clock is fine here, because no decision depends on this wait.
    Deadline end = Clock.SYSTEM.after(atMost);
    while (isDrained() && terminationCause == null && !end.hasPassed()) {
      TimeUnit.NANOSECONDS.timedWait(this, end.remaining().toNanos());
    }
    if (memory.isEmpty()) {
      readFile();
    }
    List<WatchResponse> taken = new ArrayList<>();
    // A cancellation isn't reported until the events before it have been consumed.
    while (!memory.isEmpty() && (taken.isEmpty() || !memory.getFirst().getCanceled())) {
      WatchResponse response = memory.remove();
      memoryBytes -= heapBytes(response);
      taken.add(checked(response));
    }
    if (taken.isEmpty() && terminationCause != null) {
      throw terminationCause;
    }
    return taken;
  }

  private WatchResponse checked(WatchResponse response) {
    // When etcd's gRPC proxy merges two watches, it generates a header without a cluster ID.
    if (response.getHeader().getClusterId() != 0) {
      member.checked(response.getHeader());
    }
    if (response.getCompactRevision() > 0) {
      throw new Compacted(response.getCompactRevision());
    }
    if (response.getCanceled()) {
      throw unavailable("the source has cancelled the watch: " + response.getCancelReason());
    }
    return response;
  }

  /** Moves the oldest responses from the file into memory. */
  private void readFile() {
    try {
      while (readBytes < writtenBytes && memoryBytes < MEMORY_BYTES_MAX) {
        buffer(WatchResponse.parseFrom(read(read(Integer.BYTES).getInt())));
      }
    } catch (IOException e) {
      end(unavailable("reading the source's events from a file: " + e.getMessage()));
      readBytes = writtenBytes;
    }
    if (readBytes == writtenBytes) {
      closeFile();
    }
  }

  private ByteBuffer read(int bytes) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(bytes);
    while (buffer.hasRemaining()) {
      if (Objects.requireNonNull(file).channel().read(buffer, readBytes + buffer.position()) < 0) {
        throw new EOFException();
      }
    }
    readBytes += bytes;
    return buffer.flip();
  }

  private void closeFile() {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      log.debug("could not close a temporary file", e);
    }
    file = null;
    readBytes = 0;
    writtenBytes = 0;
  }

  @Override
  public synchronized void close() {
    end(EtcdError.STOPPED.exception());
    memory.clear();
    closeFile();
    if (ownsConnection) {
      member.closeWhenIdle();
    }
  }
}
