package dev.rowan.features.backup.continuous;

import static org.assertj.core.api.Assertions.catchIOException;

import com.google.common.io.ByteSource;
import com.google.common.io.ByteStreams;
import dev.rowan.features.backup.bucket.Bucket;
import dev.rowan.features.backup.bucket.BucketException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a real bucket so that its calls can be made to fail. Each call is identified by a string
 * such as {@code put claims/000001}.
 */
final class FaultyBucket implements Bucket {
  private final Bucket bucket;
  final List<String> calls = Collections.synchronizedList(new ArrayList<>());

  /** Selects the calls that fail without taking effect. */
  volatile Predicate<String> refused = _ -> false;

  /** Selects the calls that take effect and then fail. A selected download is truncated. */
  volatile Predicate<String> responseLost = _ -> false;

  /** Selects the uploads that are aborted by an interrupt while they read their content. */
  volatile Predicate<String> aborted = _ -> false;

  /** Whether putIfAbsent overwrites existing objects, as it does on some servers. */
  volatile boolean unconditional;

  /**
   * Deleted directories that still appear in the root listing, as they do in a versioned MinIO
   * bucket.
   */
  volatile List<Entry> deletedDirectories = List.of();

  FaultyBucket(Bucket bucket) {
    this.bucket = bucket;
  }

  private interface Call {
    void run() throws BucketException;
  }

  private void call(String name, Call call) throws BucketException {
    begin(name);
    call.run();
    if (responseLost.test(name)) {
      throw new BucketException("no answer to " + name, null);
    }
  }

  private void begin(String name) throws BucketException {
    calls.add(name);
    if (refused.test(name)) {
      throw new BucketException("refused " + name, null);
    }
  }

  void repair() {
    refused = _ -> false;
    responseLost = _ -> false;
    aborted = _ -> false;
  }

  @Override
  public void prepare() throws BucketException {
    bucket.prepare();
  }

  @Override
  public void put(String name, ByteSource content) throws BucketException {
    if (aborted.test("put " + name)) {
      Thread.currentThread().interrupt();
      IOException failure = catchIOException(content::read);
      var _ = Thread.interrupted();
      throw new BucketException("aborted " + name, failure);
    }
    call("put " + name, () -> bucket.put(name, content));
  }

  @Override
  public void putIfAbsent(String name, ByteSource content) throws BucketException {
    if (unconditional) {
      put(name, content);
    } else {
      call("put " + name, () -> bucket.putIfAbsent(name, content));
    }
  }

  @Override
  public @Nullable InputStream get(String name, long from) throws BucketException {
    begin("get " + name);
    InputStream in = bucket.get(name, from);
    boolean json = name.matches("claims/.*|.*/ready|alive");
    return in != null && !json && responseLost.test("get " + name)
        ? ByteStreams.limit(in, from == 0 ? 10 : 0)
        : in;
  }

  @Override
  public List<Entry> list(String directory) throws BucketException {
    begin("list " + directory);
    List<Entry> entries = new ArrayList<>(bucket.list(directory));
    if (directory.isEmpty()) {
      entries.addAll(deletedDirectories);
    }
    return entries;
  }

  @Override
  public void delete(String name) throws BucketException {
    call("delete " + name, () -> bucket.delete(name));
  }

  @Override
  public void abortUploads(String directory) throws BucketException {
    call("abort " + directory, () -> bucket.abortUploads(directory));
  }

  @Override
  public void close() {}
}
