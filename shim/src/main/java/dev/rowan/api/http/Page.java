package dev.rowan.api.http;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Answers the requests for one path. The request's body is ignored. */
interface Page {
  /**
   * Answers one request. Called on an event loop, so it must not block.
   *
   * @param query the request's parameters
   * @param reply called once, on any thread
   */
  void answer(Map<String, List<String>> query, Consumer<Answer> reply);

  /** Whether only GET is allowed. */
  default boolean forGetAlone() {
    return true;
  }
}
