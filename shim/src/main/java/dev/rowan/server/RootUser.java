package dev.rowan.server;

import dev.rowan.api.access.Passwords;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.StartException;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.Store;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Command;
import java.util.Base64;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns on authentication if a password for root is configured, before any client is served. Every
 * step may be repeated, because a startup can be interrupted, and several instances can start at
 * once. Blocks the calling thread.
 */
final class RootUser {
  private static final Logger LOG = LoggerFactory.getLogger(RootUser.class);

  private static final String ROOT = "root";

  private RootUser() {}

  /** Does nothing if authentication is already on, so that a changed password is preserved. */
  static void ensure(Store store, ServerConfig.Auth config) throws StartException {
    String password = config.rootPassword();
    if (password == null || store.authenticator().enabled()) {
      return;
    }
    if (store.authenticator().isPasswordless(ROOT)) {
      throw new StartException(
          "the user root was added with --no-password, so nobody could log in with the password:"
              + " start without --root-password-file and ETCD_ROOT_PASSWORD, and run etcdctl user delete root");
    }
    String hash =
        Base64.getEncoder()
            .encodeToString(new Passwords(config.bcryptCost()).hash(password).toByteArray());
    boolean added =
        run(
            store,
            new AuthCommand.UserAdd(
                AuthUserAddRequest.newBuilder().setName(ROOT).setHashedPassword(hash).build()));
    if (!added && !store.authenticator().enabled()) {
      var _ =
          run(
              store,
              new AuthCommand.ChangePassword(
                  AuthUserChangePasswordRequest.newBuilder()
                      .setName(ROOT)
                      .setHashedPassword(hash)
                      .build()));
    }
    var _ =
        run(store, new AuthCommand.RoleAdd(AuthRoleAddRequest.newBuilder().setName(ROOT).build()));
    var _ =
        run(
            store,
            new AuthCommand.UserGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build()));
    var _ = run(store, new AuthCommand.Enable(AuthEnableRequest.getDefaultInstance()));
    LOG.info("turned on authentication, with the configured password for root");
  }

  /** Runs a command, and returns false if the user or role that it adds already exists. */
  private static boolean run(Store store, AuthCommand<?> command) throws StartException {
    try {
      var _ = store.submit(new Command.Auth<>(command)).join();
      return true;
    } catch (CompletionException e) {
      if (e.getCause() instanceof EtcdException rejection
          && (rejection.error() == EtcdError.USER_EXISTS
              || rejection.error() == EtcdError.ROLE_EXISTS)) {
        return false;
      }
      throw new StartException(
          "cannot turn on authentication with root's password: " + e.getCause(), e);
    }
  }
}
