package dev.rowan.features.backup.bucket;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;

/**
 * A request that can be aborted even if the server has stopped reading its body. Thread-safe.
 *
 * <p>The SDK aborts a request by closing its socket, but closing a TLS socket waits for a blocked
 * write to finish. The request therefore runs on a virtual thread, because interrupting such a
 * thread closes the underlying socket.
 */
final class AbortableUpload implements ExecutableHttpRequest {
  private final ExecutableHttpRequest request;
  private final FutureTask<HttpExecuteResponse> response;

  AbortableUpload(ExecutableHttpRequest request) {
    this.request = request;
    this.response = new FutureTask<>(request);
  }

  @Override
  public HttpExecuteResponse call() throws IOException {
    Thread.ofVirtual().name("rowan-upload").start(response);
    try {
      return response.get();
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNull(e.getCause());
      Throwables.throwIfUnchecked(cause);
      throw (IOException) cause;
    } catch (CancellationException e) {
      throw new IOException("the upload was aborted", e);
    } catch (InterruptedException e) {
      response.cancel(true);
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the upload was interrupted");
    }
  }

  @Override
  public void abort() {
    response.cancel(true);
    request.abort();
  }
}
