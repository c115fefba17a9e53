package dev.rowan.raft;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A handler for calls from other members. It echoes each request, unless a test overrides the
 * response.
 */
public final class EchoHandler implements PeerCalls {
  private final long memberId;
  private final List<String> requests = new ArrayList<>();
  private volatile Function<ByteString, CompletableFuture<ByteString>> answers =
      CompletableFuture::completedFuture;
  private volatile ByteString description;

  public EchoHandler(long memberId) {
    this.memberId = memberId;
    description = ByteString.copyFromUtf8("member " + memberId);
  }

  public void answers(Function<ByteString, CompletableFuture<ByteString>> with) {
    answers = with;
  }

  public void description(ByteString changed) {
    description = changed;
  }

  /** Returns the caller and the first few characters of each request, in order of arrival. */
  public List<String> requests() {
    synchronized (requests) {
      return List.copyOf(requests);
    }
  }

  @Override
  public CompletableFuture<ByteString> call(long from, ByteString request) {
    String prefix = request.substring(0, Math.min(20, request.size())).toStringUtf8();
    synchronized (requests) {
      requests.add(from + ">" + memberId + " " + prefix);
    }
    return answers.apply(request);
  }

  @Override
  public ByteString describe() {
    return description;
  }
}
