package dev.rowan.it.quorum;

import dev.rowan.it.LeaseSession;
import dev.rowan.it.StreamSession.Received;
import dev.rowan.it.WatchSession;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import java.util.ArrayList;
import java.util.List;

/** Scripts that grant a lease on one member, and use it on the other members. */
final class LeaseScripts {
  private static final long LEASE = 77;
  private static final long SHORT = 78;
  private static final long TTL_SECONDS = 1000;

  /** A lease with more than this many seconds left is considered newly granted. */
  private static final long FRESH_SECONDS = 900;

  /** A TTL that is long enough for a put on a busy machine, and above the minimum TTL. */
  private static final long SHORT_TTL_SECONDS = 10;

  private LeaseScripts() {}

  static void grantRenewAndRevoke(ThreeMembers trio) {
    trio.note("granted", () -> trio.client(1).lease().leaseGrant(grantRequest(LEASE, TTL_SECONDS)));
    for (int i = 0; i < trio.size(); i++) {
      int at = i;
      trio.note("granted again", () -> trio.client(at).lease().leaseGrant(grantRequest(LEASE, 5)));
      trio.note(
          "put with it",
          () -> trio.client(at).kv().put(Requests.put("lease/" + at, "v").setLease(LEASE).build()));
      trio.note(
          "put with another",
          () -> trio.client(at).kv().put(Requests.put("lease/" + at, "v").setLease(404).build()));
    }
    for (int i = 0; i < trio.size(); i++) {
      int at = i;
      timeToLive(trio, at);
      trio.note(
          "listed",
          () -> trio.client(at).lease().leaseLeases(LeaseLeasesRequest.getDefaultInstance()));
      keepAlive(trio, at);
    }
    LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(LEASE).build();
    trio.note("revoked", () -> trio.client(2).lease().leaseRevoke(revoke));
    for (int i = 0; i < trio.size(); i++) {
      int at = i;
      trio.note(
          "its keys", () -> trio.client(at).kv().range(Requests.range("lease/", "lease0").build()));
      trio.note("revoked again", () -> trio.client(at).lease().leaseRevoke(revoke));
      timeToLive(trio, at);
      keepAlive(trio, at);
    }
  }

  private static LeaseGrantRequest grantRequest(long leaseId, long ttlSeconds) {
    return LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(ttlSeconds).build();
  }

  private static void timeToLive(ThreeMembers trio, int at) {
    LeaseTimeToLiveResponse answer =
        trio.client(at)
            .lease()
            .leaseTimeToLive(
                LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true).build());
    trio.note("fresh", answer.getTTL() > FRESH_SECONDS && answer.getTTL() < TTL_SECONDS);
    trio.note("its keys", answer.getKeysList().stream().map(Object::toString).sorted().count());
    trio.note("lease", () -> answer.toBuilder().clearKeys().clearTTL().build());
  }

  private static void keepAlive(ThreeMembers trio, int at) {
    try (LeaseSession session = trio.client(at).keepAlive()) {
      session.renew(LEASE);
      if (session.next() instanceof Received.Response<LeaseKeepAliveResponse>(var message)) {
        trio.note("kept", () -> message);
      } else {
        trio.note("kept", "not");
      }
    }
  }

  /** Lets a lease expire, and records the deletion that a watcher on each member receives. */
  static void expiry(ThreeMembers trio) {
    List<WatchSession> watches = new ArrayList<>();
    for (int i = 0; i < trio.size(); i++) {
      WatchSession watch = trio.client(i).watch();
      watch.create(Requests.watch("short"));
      trio.note("created", WatchScripts.text(trio, watch.next()));
      watches.add(watch);
    }
    trio.note(
        "granted", () -> trio.client(2).lease().leaseGrant(grantRequest(SHORT, SHORT_TTL_SECONDS)));
    trio.note(
        "put with it",
        () -> trio.client(1).kv().put(Requests.put("short", "v").setLease(SHORT).build()));
    for (WatchSession watch : watches) {
      trio.note("put", WatchScripts.text(trio, watch.next()));
      trio.note("deleted", WatchScripts.text(trio, watch.next()));
      watch.close();
    }
  }
}
