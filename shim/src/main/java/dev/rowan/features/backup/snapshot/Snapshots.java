package dev.rowan.features.backup.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.command.TempFile;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Version;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.etcdserverpb.SnapshotResponse;
import dev.rowan.store.Store;
import dev.rowan.store.model.PruningHold;
import dev.rowan.support.Digests;
import dev.rowan.support.FileErrors;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends snapshots to clients. The store is first written to a temporary file in etcd's format, so
 * that the size is known and a slow client doesn't tie up the database. The file is then streamed
 * as fast as the client reads it.
 *
 * <p>Event loops call {@link #send}. Each snapshot has its own thread, which may block.
 */
public final class Snapshots {
  private static final Logger log = LoggerFactory.getLogger(Snapshots.class);

  /** The chunk size of the snapshot stream, in bytes. etcd uses the same size. */
  private static final int BLOB_BYTES = 32 << 10;

  /** The maximum time for which writing a snapshot may delay pruning. */
  private static final Duration HOLD_MAX = Duration.ofHours(1);

  private final Store store;
  private final Path directory;

  /**
   * Creates the sender.
   *
   * @param directory the directory for the temporary files, each of which is as large as the store
   */
  public Snapshots(Store store, Path directory) {
    this.store = store;
    this.directory = directory;
  }

  /** Streams a snapshot of the store to a client (M-6). */
  public void send(StreamObserver<SnapshotResponse> reply) {
    SnapshotCall call =
        new SnapshotCall((ServerCallStreamObserver<SnapshotResponse>) reply, System::nanoTime);
    try {
      store.scheduler().sendSnapshot(() -> serve(call));
    } catch (RejectedExecutionException e) {
      call.fail(EtcdError.TOO_MANY_REQUESTS.exception());
    }
  }

  private void serve(SnapshotCall call) {
    try (TempFile temp = TempFile.open(directory, store.bytesInUse())) {
      write(store, temp, _ -> {});
      stream(call, temp.channel());
    } catch (InterruptedException e) {
      call.fail(EtcdError.STOPPED.exception());
    } catch (TempFile.FullException e) {
      log.atError().addKeyValue("error", e.getMessage()).log("a snapshot found no room");
      call.fail(EtcdError.SNAPSHOT_NO_SPACE.exception());
    } catch (FileSystemException e) {
      log.atError().addKeyValue("error", FileErrors.describe(e)).log("a snapshot found no room");
      call.fail(EtcdError.SNAPSHOT_NO_SPACE.exception().with(FileErrors.reason(e), false));
    } catch (LogException | IOException | RuntimeException e) {
      fail(call, e);
    }
  }

  private void fail(SnapshotCall call, Exception e) {
    if (store.scheduler().isClosed()) {
      call.fail(EtcdError.STOPPED.exception());
      return;
    }
    log.atError().setCause(e).log("a snapshot failed");
    boolean retryable = e instanceof LogException && !(e instanceof LogException.Corrupt);
    call.fail((retryable ? EtcdError.TIMED_OUT : EtcdError.INTERNAL).exception());
  }

  /**
   * Writes a snapshot of a running store to a file, without the trailing checksum.
   *
   * @param began receives the log head at which the snapshot is taken, before any rows are read
   */
  public static void write(Store store, TempFile temp, Consumer<Head> began)
      throws LogException, IOException {
    try (PruningHold hold = store.backup().holdPruning("snapshot", HOLD_MAX)) {
      SnapshotFile snapshot = new SnapshotFile(temp, store.view(), store.identity());
      store.backup().scan(new ObservedScan(snapshot, began, _ -> {}));
      if (!hold.isHeld()) {
        throw new LogException.Unavailable(
            "reading the store took more than an hour", new TimeoutException());
      }
      snapshot.finish();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private static void stream(SnapshotCall call, FileChannel file)
      throws IOException, InterruptedException {
    long started = System.nanoTime();
    MessageDigest sha256 = Digests.sha256();
    long total = file.size();
    long sent = 0;
    call.setDeadlineFor(total);
    while (sent < total && call.awaitReady()) {
      byte[] blob = new byte[(int) Math.min(BLOB_BYTES, total - sent)];
      read(file, blob, sent);
      sha256.update(blob);
      sent += blob.length;
      call.send(response(total - sent, UnsafeByteOperations.unsafeWrap(blob)));
    }
    if (sent < total || !call.awaitReady()) {
      log.atWarn()
          .addKeyValue("bytes", sent)
          .addKeyValue("of", total)
          .log("a client did not take the whole snapshot");
      call.fail(EtcdError.TIMED_OUT.exception());
      return;
    }
    call.send(response(0, ByteString.copyFrom(sha256.digest())));
    call.complete();
    log.atInfo()
        .addKeyValue("bytes", total)
        .addKeyValue("millis", (System.nanoTime() - started) / 1_000_000)
        .log("sent a snapshot");
  }

  private static void read(FileChannel file, byte[] blob, long position) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(blob);
    while (bytes.hasRemaining()) {
      if (file.read(bytes, position + bytes.position()) < 0) {
        throw new IOException("unexpected end of file");
      }
    }
  }

  private static SnapshotResponse response(long remaining, ByteString blob) {
    return SnapshotResponse.newBuilder()
        .setRemainingBytes(remaining)
        .setBlob(blob)
        .setVersion(Version.ETCD_STORAGE)
        .build();
  }
}
