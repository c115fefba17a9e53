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
    /** The connection failed, and it is unknown whether the call was executed. */
    UNREACHABLE(1),
    /** The called member isn't the leader. The call had no effect. */
    NOT_LEADER(2),
    /** The membership change isn't possible, or there isn't enough disk space for a snapshot. */
    REFUSED(3),
    FAILED(4),
    /** The call was never sent and never will be, so it had no effect. */
    NOT_SENT(5),

    /** The caller has been removed from the cluster. The call had no effect. */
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
