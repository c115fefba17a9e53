package dev.rowan.raft.transport;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** The failure of a call to another member. */
public final class PeerError extends IOException {
  /** The kind of failure. */
  public enum Code {
    /** The connection failed. Whether the call was executed isn't known. */
    UNREACHABLE(1),
    /** The member doesn't lead. Nothing was done. */
    NOT_LEADER(2),
    /** The change of members is impossible, or no disk has room for a snapshot. */
    REFUSED(3),
    FAILED(4),
    /** The call was never sent and never will be. Nothing was done. */
    NOT_SENT(5),

    /** The caller is no member any more. Nothing was done. */
    REMOVED(6);

    private final long wire;

    Code(long wire) {
      this.wire = wire;
    }
  }

  private final Code code;

  public PeerError(Code code, String message) {
    super(message);
    this.code = code;
  }

  public Code code() {
    return code;
  }

  Payload payload() {
    return Payload.ofLongs(code.wire).then(Payload.ofText(String.valueOf(getMessage())));
  }

  static PeerError read(ByteBuf body) {
    long wire = body.readLong();
    Code code = Code.FAILED;
    for (Code known : Code.values()) {
      code = known.wire == wire ? known : code;
    }
    return new PeerError(code, body.toString(StandardCharsets.UTF_8));
  }

  /** Unwraps a thrown error. An error of another type becomes {@link Code#FAILED}. */
  public static PeerError of(Throwable thrown) {
    Throwable cause = thrown;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause instanceof PeerError error ? error : new PeerError(Code.FAILED, cause.toString());
  }
}
