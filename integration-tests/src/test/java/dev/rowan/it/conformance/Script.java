package dev.rowan.it.conformance;

/** The requests that a test case sends to one server. */
@FunctionalInterface
public interface Script {
  /** Sends the requests through {@code side}, which records each request with its response. */
  void run(Side side) throws Exception;
}
