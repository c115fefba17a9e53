package dev.rowan.it.linearizability;

import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** One of the servers under test. Any thread may create clients. Only one thread injects faults. */
final class Instance {
  private static final Duration STATUS_MAX = Duration.ofSeconds(2);

  private final int number;
  private final AtomicInteger incarnation = new AtomicInteger();
  private final AtomicLong responses = new AtomicLong();
  private volatile Server server;

  Instance(int number, Server server) {
    this.number = number;
    this.server = server;
  }

  /** Creates a client for this instance. */
  Client client() {
    return server.client();
  }

  /**
   * Returns an id that combines the instance's number with its restart count, such as {@code 1.3}.
   */
  String incarnation() {
    return number + "." + incarnation.get();
  }

  /** Returns the current server. */
  Server server() {
    return server;
  }

  /** Replaces the stopped server with another one on the same client port. */
  void replaceServer(Server other) {
    server = other;
    incarnation.incrementAndGet();
  }

  /**
   * Counts a response as evidence that the store is working. Don't call it for serializable reads,
   * which prove nothing about the store's health.
   */
  void countResponse() {
    responses.incrementAndGet();
  }

  /** Returns the number of responses counted so far. */
  long responseCount() {
    return responses.get();
  }

  /** Returns the Status response, or empty if the call fails or times out. */
  Optional<StatusResponse> status() {
    try (Client client = client()) {
      return Optional.of(
          client
              .maintenance()
              .withDeadlineAfter(STATUS_MAX.toMillis(), TimeUnit.MILLISECONDS)
              .status(StatusRequest.getDefaultInstance()));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  /** Returns the server's wall clock time, from an HTTP {@code Date} header. */
  Instant wallClock() {
    URI page = URI.create("http://127.0.0.1:" + server.port() + "/version");
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpResponse<Void> response =
          http.send(HttpRequest.newBuilder(page).build(), HttpResponse.BodyHandlers.discarding());
      String date = response.headers().firstValue("Date").orElseThrow();
      return Instant.from(DateTimeFormatter.RFC_1123_DATE_TIME.parse(date));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Returns a fault that kills the process and later restarts it. */
  Fault killFault() {
    return new Fault("kill instance " + number, this::kill, () -> server.process().startAgain());
  }

  private void kill() {
    server.process().kill();
    incarnation.incrementAndGet();
  }

  /** Returns a fault that suspends the process and later resumes it. */
  Fault suspendFault() {
    return new Fault(
        "suspend instance " + number,
        () -> server.process().suspend(),
        () -> server.process().resume());
  }

  /** Returns whether the process is running. */
  boolean isAlive() {
    return server.process().isAlive();
  }

  @Override
  public String toString() {
    return "instance " + number + ", " + server.directory();
  }
}
