package dev.rowan.it.linearizability;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import io.grpc.Status;

/**
 * A client request and its outcome.
 *
 * @param id the operation's sequence number in the run
 * @param instance the {@link Instance#incarnation} that served the request; empty if the instance
 *     restarted during the call
 * @param invoked when the request was sent, from {@link System#nanoTime}
 * @param returned when the response arrived; {@link Long#MAX_VALUE} if the outcome is unknown
 */
record Operation(
    int id, String instance, Message request, long invoked, long returned, Outcome outcome) {
  private static final int TEXT_CHARS_MAX = 400;

  /** The outcome that the client saw. */
  sealed interface Outcome {}

  /** The request succeeded with this response. */
  record Succeeded(Message response) implements Outcome {}

  /** The request had no effect, and never will. */
  record Rejected(Status.Code code, String text) implements Outcome {}

  /** The request may have taken effect, or may still do so. */
  record Unknown(String status) implements Outcome {}

  /** Returns whether this is a serializable read, which may return stale data. */
  boolean serializable() {
    return request instanceof RangeRequest range && range.getSerializable();
  }

  @Override
  public String toString() {
    String outcomeText =
        switch (outcome) {
          case Succeeded(Message response) -> text(response);
          case Rejected(Status.Code code, String text) -> code + " " + text;
          case Unknown(String status) -> "unknown, " + status;
        };
    return "#%s %s{%s} at %s from %s to %s: %s"
        .formatted(
            id,
            request.getDescriptorForType().getName(),
            text(request),
            instance.isEmpty() ? "?" : instance,
            invoked,
            returned == Long.MAX_VALUE ? "?" : returned,
            outcomeText);
  }

  /** Renders a message on one line, truncated to a readable length. */
  static String text(Message message) {
    String text = TextFormat.printer().emittingSingleLine(true).printToString(message);
    return text.length() > TEXT_CHARS_MAX ? text.substring(0, TEXT_CHARS_MAX) + "..." : text;
  }
}
