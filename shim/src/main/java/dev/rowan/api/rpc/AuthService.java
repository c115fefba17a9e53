package dev.rowan.api.rpc;

import com.google.protobuf.ByteString;
import dev.rowan.api.access.JwtKey;
import dev.rowan.api.access.Passwords;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.proto.authpb.User;
import dev.rowan.proto.etcdserverpb.AuthDisableRequest;
import dev.rowan.proto.etcdserverpb.AuthDisableResponse;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthEnableResponse;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleAddResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleDeleteResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleGetRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGetResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleListRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleListResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import dev.rowan.proto.etcdserverpb.AuthStatusRequest;
import dev.rowan.proto.etcdserverpb.AuthStatusResponse;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddResponse;
import dev.rowan.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.rowan.proto.etcdserverpb.AuthUserChangePasswordResponse;
import dev.rowan.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.rowan.proto.etcdserverpb.AuthUserDeleteResponse;
import dev.rowan.proto.etcdserverpb.AuthUserGetRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGetResponse;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleResponse;
import dev.rowan.proto.etcdserverpb.AuthUserListRequest;
import dev.rowan.proto.etcdserverpb.AuthUserListResponse;
import dev.rowan.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.rowan.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import dev.rowan.proto.etcdserverpb.AuthenticateRequest;
import dev.rowan.proto.etcdserverpb.AuthenticateResponse;
import dev.rowan.store.Store;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Credentials;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.stub.StreamObserver;
import java.util.Base64;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Auth service. Every call except a login is submitted to the store as a command. Passwords are
 * hashed and checked on dedicated threads, so commands only contain hashes.
 */
public final class AuthService extends AuthGrpc.AuthImplBase {
  private static final Logger log = LoggerFactory.getLogger(AuthService.class);

  private final Store store;
  private final @Nullable JwtKey jwt;
  private final Passwords passwords;

  /**
   * Creates the service.
   *
   * @param jwt the key that signs tokens, or null if simple tokens are used
   */
  public AuthService(Store store, @Nullable JwtKey jwt, Passwords passwords) {

    this.store = store;
    this.jwt = jwt;
    this.passwords = passwords;
  }

  private <R> void submit(AuthCommand.OfClient<R> command, StreamObserver<R> reply) {
    store.auth(command, Credentials.current(), reply);
  }

  private void runOnHashingThread(StreamObserver<?> reply, Runnable task) {
    try {
      store
          .scheduler()
          .hashPassword(() -> {
            try {
              task.run();
            } catch (EtcdException rejection) {
              reply.onError(rejection);
            } catch (RuntimeException e) {
              log.atError().setCause(e).log("failed to hash or check a password");
              reply.onError(EtcdError.INTERNAL.exception());
            }
          });
    } catch (RejectedExecutionException e) {
      reply.onError(EtcdError.TOO_MANY_REQUESTS.exception());
    }
  }

  @Override
  public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> reply) {
    submit(new AuthCommand.Enable(request), reply);
  }

  @Override
  public void authDisable(AuthDisableRequest request, StreamObserver<AuthDisableResponse> reply) {
    submit(new AuthCommand.Disable(request), reply);
  }

  @Override
  public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> reply) {
    submit(new AuthCommand.Status(request), reply);
  }

  /**
   * Logs a user in. It first waits for this instance to catch up, because with a shared log
   * another instance may have just added the user.
   */
  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> reply) {
    store.whenCurrent(
        LinearizableRead.of(
            () -> runOnHashingThread(reply, () -> login(request, reply)), reply::onError));
  }

  /**
   * Checks the password and submits the login, on a hashing thread. Rejecting an unknown user takes
   * as long as rejecting a wrong password.
   */
  private void login(AuthenticateRequest request, StreamObserver<AuthenticateResponse> reply) {
    User user = store.authenticator().user(request.getName());
    if (user == null) {
      passwords.matchUnknownUser(request.getPassword());
      throw EtcdError.AUTH_FAILED.exception();
    }
    if (user.getOptions().getNoPassword()) {
      throw EtcdError.NO_PASSWORD_USER.exception();
    }
    ByteString hash = user.getPassword();
    if (!Passwords.matches(request.getPassword(), hash)) {
      throw EtcdError.AUTH_FAILED.exception();
    }
    store.submit(
        store.authenticator().login(request.getName(), hash),
        Credentials.SERVER,
        Replies.of(loggedIn -> issue(loggedIn, request, reply), reply::onError));
  }

  /** Responds to a login with a token. A JWT is signed on a hashing thread. */
  private void issue(
      AuthCommand.LoggedIn loggedIn,
      AuthenticateRequest request,
      StreamObserver<AuthenticateResponse> reply) {
    var response = AuthenticateResponse.newBuilder().setHeader(loggedIn.header());
    Consumer<String> answer = token -> Replies.respond(reply, response.setToken(token).build());
    JwtKey key = jwt;
    if (loggedIn.passwordChanged()) {
      runOnHashingThread(reply, () -> login(request, reply));
    } else if (key == null) {
      answer.accept(loggedIn.token());
    } else {
      runOnHashingThread(
          reply, () -> answer.accept(key.sign(request.getName(), loggedIn.authRevision())));
    }
  }

  @Override
  public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> reply) {
    AuthUserAddRequest.Builder withoutPassword =
        request.toBuilder().clearPassword().clearHashedPassword();
    if (request.getOptions().getNoPassword()) {
      submit(new AuthCommand.UserAdd(withoutPassword.build()), reply);
      return;
    }
    Credentials credentials = Credentials.current();
    runOnHashingThread(
        reply,
        () -> {
          withoutPassword.setHashedPassword(encoded(passwords.hash(request.getPassword())));
          store.auth(new AuthCommand.UserAdd(withoutPassword.build()), credentials, reply);
        });
  }

  private static String encoded(ByteString hash) {
    return Base64.getEncoder().encodeToString(hash.toByteArray());
  }

  @Override
  public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> reply) {
    submit(new AuthCommand.UserGet(request), reply);
  }

  @Override
  public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> reply) {
    submit(new AuthCommand.UserList(request), reply);
  }

  @Override
  public void userDelete(
      AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> reply) {
    submit(new AuthCommand.UserDelete(request), reply);
  }

  /**
   * Changes a password. If the request contains no password, the hash that the client sent is
   * stored unchanged.
   */
  @Override
  public void userChangePassword(
      AuthUserChangePasswordRequest request, StreamObserver<AuthUserChangePasswordResponse> reply) {
    if (request.getPassword().isEmpty()) {
      submit(new AuthCommand.ChangePassword(request), reply);
      return;
    }
    Credentials credentials = Credentials.current();
    runOnHashingThread(
        reply,
        () -> {
          AuthUserChangePasswordRequest hashed =
              request.toBuilder()
                  .clearPassword()
                  .setHashedPassword(encoded(passwords.hash(request.getPassword())))
                  .build();
          store.auth(new AuthCommand.ChangePassword(hashed), credentials, reply);
        });
  }

  @Override
  public void userGrantRole(
      AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> reply) {
    submit(new AuthCommand.UserGrantRole(request), reply);
  }

  @Override
  public void userRevokeRole(
      AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> reply) {
    submit(new AuthCommand.UserRevokeRole(request), reply);
  }

  @Override
  public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> reply) {
    submit(new AuthCommand.RoleAdd(request), reply);
  }

  @Override
  public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> reply) {
    submit(new AuthCommand.RoleGet(request), reply);
  }

  @Override
  public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> reply) {
    submit(new AuthCommand.RoleList(request), reply);
  }

  @Override
  public void roleDelete(
      AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> reply) {
    submit(new AuthCommand.RoleDelete(request), reply);
  }

  @Override
  public void roleGrantPermission(
      AuthRoleGrantPermissionRequest request,
      StreamObserver<AuthRoleGrantPermissionResponse> reply) {
    submit(new AuthCommand.RoleGrantPermission(request), reply);
  }

  @Override
  public void roleRevokePermission(
      AuthRoleRevokePermissionRequest request,
      StreamObserver<AuthRoleRevokePermissionResponse> reply) {
    submit(new AuthCommand.RoleRevokePermission(request), reply);
  }
}
