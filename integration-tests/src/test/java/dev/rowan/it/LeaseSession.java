package dev.rowan.it;

import dev.rowan.it.StreamSession.Received;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;

/** A raw LeaseKeepAlive stream. */
public record LeaseSession(StreamSession<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream)
    implements AutoCloseable {
  /** Sends a keep-alive request. */
  public void renew(long leaseId) {
    stream.send(LeaseKeepAliveRequest.newBuilder().setID(leaseId).build());
  }

  /** Waits for the next response or the end of the stream. Fails after a timeout. */
  public Received<LeaseKeepAliveResponse> next() {
    return stream.next();
  }

  @Override
  public void close() {
    stream.close();
  }
}
