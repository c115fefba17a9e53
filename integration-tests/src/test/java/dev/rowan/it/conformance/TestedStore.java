package dev.rowan.it.conformance;

import com.google.common.util.concurrent.Futures;
import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.AuthDisableRequest;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleListRequest;
import dev.rowan.proto.etcdserverpb.AuthStatusRequest;
import dev.rowan.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.rowan.proto.etcdserverpb.AuthUserListRequest;
import dev.rowan.proto.etcdserverpb.AuthenticateRequest;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.LeaseStatus;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.util.stream.LongStream;

/**
 * A server against which test cases run one after another. {@link #clear} removes the data that a
 * case left behind. Not thread-safe.
 */
final class TestedStore implements AutoCloseable {
  private static final String ROOT = "root";
  private static final int BATCH_SIZE = 25;

  private final Server server;
  private final Client client;

  TestedStore(Server server) {
    this.server = server;
    this.client = server.client();
  }

  Server server() {
    return server;
  }

  /** Runs a case, and returns its transcript. */
  Transcript run(Case one) {
    try (Side side = side()) {
      try {
        one.script().run(side);
      } catch (Exception e) {
        side.transcript().fail(e);
      }
      return side.transcript();
    }
  }

  /** Creates a {@link Side} for this server. The caller must close it. */
  Side side() {
    long authRevision =
        AuthGrpc.newBlockingStub(client.channel())
            .authStatus(AuthStatusRequest.getDefaultInstance())
            .getAuthRevision();
    return new Side(server.name(), client, revision(), new Renderer(revision(), authRevision));
  }

  long revision() {
    return client.kv().range(Requests.get("\0").build()).getHeader().getRevision();
  }

  /**
   * Writes a key repeatedly until the store reaches the given revision. The puts are sent in
   * concurrent batches, so that they share commits. Each batch has its own deadline, because an
   * emulated server can need more than a minute for all of them.
   */
  void advance(long revision) {
    for (long left = revision - revision(); left > 0; left -= BATCH_SIZE) {
      var kv = KVGrpc.newFutureStub(client.channel()).withDeadlineAfter(Client.CALL_TIMEOUT);
      LongStream.range(0, Math.min(left, BATCH_SIZE))
          .mapToObj(_ -> kv.put(Requests.put("advance", "").build()))
          .toList()
          .forEach(Futures::getUnchecked);
    }
  }

  /** Deletes all keys, leases, users and roles, and compacts everything. */
  void clear() {
    clearUsers();
    // This put ensures that there is a key to delete, so that the deletion creates a revision.
    client.kv().put(Requests.put("advance", "").build());
    clearKeys();
    CompactionRequest compact =
        CompactionRequest.newBuilder().setRevision(revision()).setPhysical(true).build();
    KVGrpc.newBlockingStub(client.channel()).compact(compact);
  }

  void clearKeys() {
    var leases =
        LeaseGrpc.newBlockingStub(client.channel())
            .leaseLeases(LeaseLeasesRequest.getDefaultInstance());
    for (LeaseStatus lease : leases.getLeasesList()) {
      client.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease.getID()).build());
    }
    client.kv().deleteRange(Requests.delete("\0", Requests.OPEN).build());
  }

  private void clearUsers() {
    var auth = AuthGrpc.newBlockingStub(client.channel());
    if (auth.authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled()) {
      disableAuth(auth);
    }
    for (String user : auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersList()) {
      var _ = auth.userDelete(AuthUserDeleteRequest.newBuilder().setName(user).build());
    }
    for (String role : auth.roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList()) {
      var _ = auth.roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(role).build());
    }
  }

  /** Logs in as root and disables authentication. Every case uses "root" as root's password. */
  private static void disableAuth(AuthGrpc.AuthBlockingStub auth) {
    String token =
        auth.authenticate(AuthenticateRequest.newBuilder().setName(ROOT).setPassword(ROOT).build())
            .getToken();
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    var _ =
        auth.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .authDisable(AuthDisableRequest.getDefaultInstance());
  }

  @Override
  public void close() {
    client.close();
    server.close();
  }
}
