package dev.rowan.api.http;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Handles the requests for one path. The request body is ignored. */
interface Page {
  /**
   * Responds to one request. This method is called on an event loop, so it must not block.
   *
   * @param query the request's query parameters
   * @param reply receives the response; must be called once, on any thread
   */
  void answer(Map<String, List<String>> query, Consumer<BufferedResponse> reply);

  /** Returns whether GET is the only allowed method. */
  default boolean isGetOnly() {
    return true;
  }
}
