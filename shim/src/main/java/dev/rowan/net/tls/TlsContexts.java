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
 * Provides the TLS context for new connections, built from the current files ({@link
 * ReloadingValue}). May be called from any thread that can block on file I/O, such as the threads
 * of {@link #executor}. The executor also runs the CPU-intensive part of each handshake, so that
 * handshakes don't delay other connections on the event loops.
 */
public final class TlsContexts implements AutoCloseable {
  /** The number of seconds without a handshake after which a thread exits. */
  private static final int IDLE_SECONDS = 60;

  /**
   * The minimum number of handshake threads. CPU time is shared equally among threads, so on a busy
   * server with few processors, more handshake threads get more of it. With only one thread per
   * processor, a burst of new clients would wait twice as long.
   */
  private static final int THREADS_MIN = 8;

  private final TlsConfig config;
  private final ReloadingValue<TlsFiles.Contexts> contexts;
  private final ThreadPoolExecutor executor;

  private TlsContexts(TlsConfig config, ReloadingValue<TlsFiles.Contexts> contexts) {
    this.config = config;
    this.contexts = contexts;
    int threads = Math.max(THREADS_MIN, Runtime.getRuntime().availableProcessors());
    // The queue is bounded in practice, because each connection has at most one task and the number
    // of connections is limited.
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
    var threadCount = new AtomicInteger();
    return task ->
        Thread.ofPlatform()
            .daemon()
            .name(name + "-" + threadCount.incrementAndGet())
            .unstarted(task);
  }

  /**
   * Loads the TLS files, after generating a self-signed certificate if the configuration asks for
   * one.
   *
   * @throws StartException if a file cannot be used; the message names the file and the reason
   */
  public static TlsContexts open(TlsConfig config) throws StartException {
    return new TlsContexts(
        config, ReloadingValue.open(config, List.of(), () -> TlsFiles.contexts(config)));
  }

  /**
   * Returns the context for a new connection. May read files.
   *
   * @param http2 whether to choose HTTP/2 for a client that offers both HTTP/2 and HTTP/1.1
   */
  public SslContext current(boolean http2) {
    TlsFiles.Contexts current = contexts.current();
    return http2 ? current.http2() : current.http1();
  }

  /**
   * Invalidates the session if client certificates are required, so that the client has to present
   * its certificate on every connection. Disabling session tickets isn't enough, because TLS 1.2,
   * unlike TLS 1.3, can also resume a session by its id. Must be called after each handshake.
   */
  public void established(SSLSession session) {
    if (config.clients().required()) {
      session.invalidate();
    }
  }

  /** Returns the executor for calls to {@link #current} and for handshake tasks. */
  public Executor executor() {
    return executor;
  }

  /** Stops the threads. Handshakes in progress fail. */
  @Override
  public void close() {
    executor.shutdownNow();
  }
}
