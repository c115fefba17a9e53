package dev.rowan.cli.warmup;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.AuthDisableRequest;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.AuthenticateRequest;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Exercises calls that are infrequent but should still be fast: logins, leases and HTTP endpoints.
 */
final class WarmupCalls {
  /** The interval between requests to the HTTP endpoints, in rounds of calls. */
  private static final int PAGE_ROUNDS = 5;

  /** The number of logins, which is small because bcrypt is slow. */
  private static final int LOGINS = 8;

  private static final long DEADLINE_SECONDS = 60;
  private static final String ROOT = "root";

  /** A key outside the range that {@link WarmupLoad} watches. */
  private static final ByteString KEY = ByteString.copyFromUtf8("/warmup-call");

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private WarmupCalls() {}

  static void run(Channel channel, String address, int rounds)
      throws IOException, InterruptedException {
    var kv = KVGrpc.newBlockingStub(channel);
    for (int round = 0; round < rounds; round++) {
      lease(channel);
      var _ = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(KEY).build());
      var _ = kv.put(put());
      var _ = MaintenanceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance());
      var _ =
          ClusterGrpc.newBlockingStub(channel).memberList(MemberListRequest.getDefaultInstance());
      if (round % PAGE_ROUNDS == 0) {
        pages(address);
      }
    }
  }

  static void finish(Channel channel) {
    var kv = KVGrpc.newBlockingStub(channel);
    long revision = kv.put(put()).getHeader().getRevision();
    var _ = kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    logins(channel);
  }

  private static void pages(String address) throws IOException {
    for (String path : List.of("/livez", "/readyz", "/health", "/version", "/metrics")) {
      page(address, path, "");
    }
    page(address, "/v3/kv/range", "{\"key\":\"YQ==\"}");
  }

  private static PutRequest put() {
    return PutRequest.newBuilder().setKey(KEY).setValue(KEY).build();
  }

  private static void lease(Channel channel) throws InterruptedException {
    var leases = LeaseGrpc.newBlockingStub(channel);
    long id = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()).getID();
    var renewed = new CountDownLatch(1);
    StreamObserver<LeaseKeepAliveRequest> renewals =
        LeaseGrpc.newStub(channel).leaseKeepAlive(new Renewal(renewed));
    renewals.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    if (!renewed.await(DEADLINE_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("the server did not renew a lease");
    }
    renewals.onCompleted();
    var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
  }

  private static void page(String address, String path, String body) throws IOException {
    var connection = URI.create("http://" + address + path).toURL().openConnection();
    if (!body.isEmpty()) {
      connection.setDoOutput(true);
      connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
    }
    try (InputStream in = connection.getInputStream()) {
      var _ = in.readAllBytes();
    }
  }

  private static void logins(Channel channel) {
    var auth = AuthGrpc.newBlockingStub(channel);
    var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(ROOT).setPassword(ROOT).build());
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(ROOT).build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    Metadata token = new Metadata();
    for (int login = 0; login < LOGINS; login++) {
      var request = AuthenticateRequest.newBuilder().setName(ROOT).setPassword(ROOT).build();
      token = new Metadata();
      token.put(TOKEN, auth.authenticate(request).getToken());
      var _ =
          KVGrpc.newBlockingStub(channel)
              .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(token))
              .put(put());
    }
    var _ =
        auth.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(token))
            .authDisable(AuthDisableRequest.getDefaultInstance());
  }

  /** Signals the latch when the first keep-alive response arrives. */
  private record Renewal(CountDownLatch renewed) implements StreamObserver<LeaseKeepAliveResponse> {
    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      renewed.countDown();
    }

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onCompleted() {}
  }
}
