package dev.rowan.features.quorum.forward;

import com.google.protobuf.ByteString;
import dev.rowan.raft.PeerCalls;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Dispatches calls between members by their first byte, which identifies the kind of call.
 * Thread-safe and non-blocking.
 */
public final class PeerExchange implements PeerCalls {
  /** The kinds of calls. The numbers must stay the same across versions of Rowan. */
  public enum Kind {
    COMMANDS(1),
    MEMBER_CHANGE(2);

    private final ByteString prefix;

    Kind(int number) {
      prefix = ByteString.copyFrom(new byte[] {(byte) number});
    }
  }

  private final Supplier<ByteString> description;
  private final Map<ByteString, Function<ByteString, CompletableFuture<ByteString>>> handlers =
      new ConcurrentHashMap<>();

  /**
   * Creates an exchange without any handlers.
   *
   * @param description supplies the response to a starting member's discovery request: this
   *     member's copy of the member list, and whether it has data
   */
  public PeerExchange(Supplier<ByteString> description) {
    this.description = description;
  }

  /** Sets the handler for one kind of call. */
  public void handle(Kind kind, Function<ByteString, CompletableFuture<ByteString>> handler) {
    handlers.put(kind.prefix, handler);
  }

  /** Returns a client that sends calls of the given kind. */
  public static PeerClient forKind(Kind kind, PeerClient carrier) {
    return (memberId, call, atMost) -> carrier.carry(memberId, kind.prefix.concat(call), atMost);
  }

  @Override
  public CompletableFuture<ByteString> call(long from, ByteString request) {
    Function<ByteString, CompletableFuture<ByteString>> handler =
        request.isEmpty() ? null : handlers.get(request.substring(0, 1));
    return handler == null
        ? CompletableFuture.failedFuture(
            new IllegalStateException(
                "this member does not support this kind of call, or is not ready for it yet"))
        : handler.apply(request.substring(1));
  }

  @Override
  public ByteString describe() {
    return description.get();
  }
}
