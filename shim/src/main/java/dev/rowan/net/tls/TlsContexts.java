package dev.rowan.net.tls;

import dev.rowan.base.etcd.StartException;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLSession;

/**
 * The TLS context of new connections, made from the current files ({@link FromFiles}). For any
 * thread that may read files. {@link #executor} has such threads, which also compute the
 * handshakes: on event loops these would delay other connections.
 */
public final class TlsContexts implements AutoCloseable {
  /** The threads end after so many seconds without a handshake. */
  private static final int IDLE_SECONDS = 60;

  /**
   * A busy server shares few processors equally among its threads. With only one thread for each
   * processor, a crowd of new clients would wait twice as long for its handshakes.
   */
  private static final int THREADS_MIN = 8;

  private final TlsConfig config;
  private final FromFiles<TlsFiles.Contexts> contexts;
  private final ThreadPoolExecutor executor;

  private TlsContexts(TlsConfig config, FromFiles<TlsFiles.Contexts> contexts) {
    this.config = config;
    this.contexts = contexts;
    int threads = Math.max(THREADS_MIN, Runtime.getRuntime().availableProcessors());
    // The queue is bounded: a connection has at most one task, and connections are limited.
    executor =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            named("rowan-tls"));
    executor.allowCoreThreadTimeOut(true);
    executor.execute(CipherWarmup::run);
  }

  private static ThreadFactory named(String name) {
    var made = new AtomicInteger();
    return task ->
        Thread.ofPlatform().daemon().name(name + "-" + made.incrementAndGet()).unstarted(task);
  }

  /**
   * Reads the files, after creating a self-signed certificate if the configuration wants one.
   *
   * @throws StartException naming the file that cannot be used, and why
   */
  public static TlsContexts open(TlsConfig config) throws StartException {
    return new TlsContexts(
        config, FromFiles.open(config, List.of(), () -> TlsFiles.contexts(config)));
  }

  /**
   * The context for a new connection. May read files.
   *
   * @param http2 whether a client that offers HTTP/2 and HTTP/1.1 gets HTTP/2
   */
  public SslContext current(boolean http2) {
    TlsFiles.Contexts current = contexts.current();
    return http2 ? current.http2() : current.http1();
  }

  /**
   * Call it after each handshake. If clients need a certificate, they must present it for each
   * connection, so a session is never resumed. TLS 1.3 needs tickets for that, which are off then;
   * TLS 1.2 would find the session by its id.
   */
  public void established(SSLSession session) {
    if (config.clients().required()) {
      session.invalidate();
    }
  }

  /** The threads for {@link #current} and for the tasks of handshakes. */
  public Executor executor() {
    return executor;
  }

  /** Stops the threads. Handshakes in progress fail. */
  @Override
  public void close() {
    executor.shutdownNow();
  }
}
