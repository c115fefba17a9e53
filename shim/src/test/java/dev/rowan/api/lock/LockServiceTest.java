package dev.rowan.api.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.AuthenticateRequest;
import dev.rowan.proto.v3lockpb.LockGrpc;
import dev.rowan.proto.v3lockpb.LockRequest;
import dev.rowan.proto.v3lockpb.LockResponse;
import dev.rowan.proto.v3lockpb.UnlockRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Lock service (LK-1). */
class LockServiceTest {
  @TempDir Path directory;
  private RunningServer server;

  @BeforeEach
  void start() throws Exception {
    server = new RunningServer(directory);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void waitersAcquireLockInArrivalOrder() throws Exception {
    server.grant(1000, 1, 2, 3);
    assertThat(key(lock(3))).isEqualTo("l/3");
    var second = lock(2);
    server.awaitKeys("l/2", "l/3");
    var third = lock(1);
    server.awaitKeys("l/1", "l/2", "l/3");

    unlock("l/3");
    assertThat(key(second)).isEqualTo("l/2");
    assertThat(third).isNotDone();

    unlock("l/2");
    assertThat(key(third)).isEqualTo("l/1");
    server.awaitKeys("l/1");
  }

  @Test
  void cancellingWaiterDoesNotGrantLockToNextWaiter() throws Exception {
    server.grant(1000, 1, 2, 3);
    assertThat(key(lock(1))).isEqualTo("l/1");
    var cancelled = lock(2);
    server.awaitKeys("l/1", "l/2");
    var successor = lock(3);
    server.awaitKeys("l/1", "l/2", "l/3");

    assertThat(cancelled.cancel(true)).isTrue();
    server.awaitKeys("l/1", "l/3");
    assertThat(successor).isNotDone();

    unlock("l/1");
    assertThat(key(successor)).isEqualTo("l/3");
  }

  @Test
  void lockPassesToNextWaiterWhenHolderLeaseExpires() throws Exception {
    server.grant(1, 1);
    server.grant(1000, 2);
    assertThat(key(lock(1))).isEqualTo("l/1");

    assertThat(key(lock(2))).isEqualTo("l/2");
    server.awaitKeys("l/2");
  }

  @Test
  void waiterWithExpiredLeaseIsRejectedWhenLockIsReleased() throws Exception {
    server.grant(1000, 1);
    server.grant(1, 2);
    assertThat(key(lock(1))).isEqualTo("l/1");
    var expired = lock(2);
    server.awaitKeys("l/1", "l/2");
    server.awaitKeys("l/1");
    assertThat(expired).isNotDone();

    unlock("l/1");

    assertRejected(expired, "mutex: session is expired");
  }

  @Test
  void lockWithUnknownLeaseIsRejected() {
    assertRejected(lock(404), "etcdserver: requested lease not found");
  }

  @Test
  void pendingLockCallFailsWhenServerStops() throws Exception {
    server.grant(1000, 1, 2);
    assertThat(key(lock(1))).isEqualTo("l/1");
    var waiter = lock(2);
    server.awaitKeys("l/1", "l/2");

    server.stop();

    assertThatThrownBy(() -> waiter.get(1, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class);
  }

  @Test
  void lockIsAuthorizedWithCallerCredentials() throws Exception {
    server.grant(1000, 1);
    var auth = AuthGrpc.newBlockingStub(server.channel());
    var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    var login = AuthenticateRequest.newBuilder().setName("root").setPassword("p").build();
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        auth.authenticate(login).getToken());
    var token = MetadataUtils.newAttachHeadersInterceptor(headers);

    assertRejected(lock(1), "etcdserver: user name is empty");
    assertThat(key(lock(ClientInterceptors.intercept(server.channel(), token), 1)))
        .isEqualTo("l/1");
  }

  private ListenableFuture<LockResponse> lock(long leaseId) {
    return lock(server.channel(), leaseId);
  }

  private static ListenableFuture<LockResponse> lock(Channel channel, long leaseId) {
    var request = LockRequest.newBuilder().setName(ByteString.copyFromUtf8("l")).setLease(leaseId);
    return LockGrpc.newFutureStub(channel).lock(request.build());
  }

  private static String key(ListenableFuture<LockResponse> locked) throws Exception {
    return locked
        .get(RunningServer.RESPONSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .getKey()
        .toStringUtf8();
  }

  private void unlock(String key) {
    var request = UnlockRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    var _ = LockGrpc.newBlockingStub(server.channel()).unlock(request);
  }

  private static void assertRejected(ListenableFuture<LockResponse> call, String text) {
    assertThatThrownBy(() -> key(call)).hasRootCauseMessage("UNKNOWN: " + text);
  }
}
