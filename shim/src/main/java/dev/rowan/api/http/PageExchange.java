package dev.rowan.api.http;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A request for a page. The request body is read and discarded, so that the connection can be
 * reused.
 */
final class PageExchange implements Exchange {
  private static final Logger log = LoggerFactory.getLogger(PageExchange.class);

  private final Page page;
  private final Map<String, List<String>> query;
  private final Responder responder;
  private boolean connectionClosed;

  PageExchange(Page page, Map<String, List<String>> query, Responder responder) {
    this.page = page;
    this.query = query;
    this.responder = responder;
  }

  /** Creates an exchange that sends a fixed response, already determined from the request head. */
  static PageExchange of(BufferedResponse answer, Responder responder) {
    return new PageExchange((query, reply) -> reply.accept(answer), Map.of(), responder);
  }

  @Override
  public void body(ByteBuf piece) {
    responder.requestNextChunk();
  }

  @Override
  public void bodyEnd() {
    Consumer<BufferedResponse> reply = answer -> responder.loop().execute(() -> send(answer));
    try {
      page.answer(query, reply);
    } catch (RuntimeException e) {
      log.atError().setCause(e).log("failed to serve an HTTP page");
      send(
          BufferedResponse.error(
              HttpResponseStatus.INTERNAL_SERVER_ERROR, "Internal Server Error"));
    }
  }

  private void send(BufferedResponse answer) {
    if (!connectionClosed) {
      responder.respond(answer);
    }
  }

  @Override
  public void writable() {}

  @Override
  public void connectionClosed() {
    connectionClosed = true;
  }
}
