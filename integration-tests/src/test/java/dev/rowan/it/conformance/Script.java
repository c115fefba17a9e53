package dev.rowan.it.conformance;

/** The requests that a case sends to one side. */
@FunctionalInterface
public interface Script {
  /** Sends the requests. The side records each one with its response. */
  void run(Side side) throws Exception;
}
