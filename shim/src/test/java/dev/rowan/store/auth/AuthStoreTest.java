package dev.rowan.store.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.MetaRow;
import dev.rowan.proto.authpb.Permission;
import dev.rowan.proto.etcdserverpb.AuthDisableRequest;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGetRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGetResponse;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.rowan.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Caller;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how batches change the auth store, and how another instance applies those changes. */
class AuthStoreTest {
  private static final ByteString HASH = ByteString.copyFromUtf8("hash");

  private final AuthStore authStore = authStore();
  private final Map<List<Object>, MetaRow> rows = new LinkedHashMap<>();
  private final AuthAdmin admin =
      new AuthAdmin(
          authStore,
          (bucket, id, blob) -> rows.put(List.of(bucket, id), new MetaRow(bucket, id, blob)),
          7);

  private static AuthStore authStore() {
    return new AuthStore(new SimpleTokens(Duration.ofMinutes(5), System::nanoTime, true));
  }

  private Object run(AuthCommand<?> command) {
    return admin.apply(command, Caller.INTERNAL, ResponseHeader.getDefaultInstance());
  }

  private void addUser(String name) {
    run(
        new AuthCommand.UserAdd(
            AuthUserAddRequest.newBuilder()
                .setName(name)
                .setHashedPassword(Base64.getEncoder().encodeToString(HASH.toByteArray()))
                .build()));
  }

  private void addRole(String name) {
    run(new AuthCommand.RoleAdd(AuthRoleAddRequest.newBuilder().setName(name).build()));
  }

  private void grantRole(String user, String role) {
    run(
        new AuthCommand.UserGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build()));
  }

  private void grant(String role, Permission.Type type, String key, String end) {
    Permission permission =
        Permission.newBuilder()
            .setPermType(type)
            .setKey(ByteString.copyFromUtf8(key))
            .setRangeEnd(ByteString.copyFromUtf8(end))
            .build();
    run(
        new AuthCommand.RoleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(permission).build()));
  }

  private void changePassword(String name) {
    run(
        new AuthCommand.ChangePassword(
            AuthUserChangePasswordRequest.newBuilder().setName(name).build()));
  }

  private String login(String user) {
    return ((AuthCommand.LoggedIn)
            run(new AuthCommand.Login(user, HASH, SimpleTokens.randomPrefix())))
        .token();
  }

  private static Caller named(String name, long authRevision) {
    return new Caller.AuthenticatedUser(name, authRevision, Caller.Proof.CERTIFICATE);
  }

  @Test
  void namesTooLongToIndexAreRejected() {
    String longest = "\u00e9".repeat(AuthAdmin.NAME_BYTES_MAX / 2);
    addUser(longest);
    addRole(longest);

    assertThatThrownBy(() -> addUser(longest + "e")).isEqualTo(EtcdError.NAME_TOO_LONG.exception());
    assertThatThrownBy(() -> addRole(longest + "e")).isEqualTo(EtcdError.NAME_TOO_LONG.exception());
  }

  private Caller alice() {
    return named("alice", authStore.working().revision());
  }

  private static KeyRange key(String key) {
    return KeyRange.of(ByteString.copyFromUtf8(key), ByteString.EMPTY);
  }

  /** Enables auth with two users: root, and alice, who may write the keys a to c and read b. */
  @BeforeEach
  void enable() {
    addUser("root");
    grantRole("root", "root");
    addUser("alice");
    addRole("part");
    grant("part", Permission.Type.WRITE, "a", "d");
    grant("part", Permission.Type.READ, "b", "");
    grantRole("alice", "part");
    run(new AuthCommand.Enable(AuthEnableRequest.getDefaultInstance()));
    authStore.commit();
  }

  @Test
  void repeatedGrantDoesNotIncrementAuthRevision() {
    assertThat(authStore.current().revision()).isEqualTo(8);

    grantRole("alice", "part");

    assertThat(authStore.working().revision()).as("A-1 a repeated grant is none").isEqualTo(8);
  }

  @Test
  void changeBecomesVisibleOnCommit() {
    run(new AuthCommand.RoleDelete(AuthRoleDeleteRequest.newBuilder().setRole("part").build()));

    assertThat(authStore.current().roleNames()).containsExactly("part");
    assertThat(authStore.working().roleNames()).isEmpty();
    authStore.commit();
    assertThat(authStore.current().roleNames()).isEmpty();
    assertThatThrownBy(() -> authStore.current().requireWrite(alice(), key("a")))
        .isSameAs(EtcdError.PERMISSION_DENIED.exception());
  }

  @Test
  void rollbackDiscardsUncommittedChanges() {
    authStore.current().requireWrite(alice(), key("a"));
    String token = login("alice");
    run(new AuthCommand.UserDelete(AuthUserDeleteRequest.newBuilder().setName("alice").build()));
    run(new AuthCommand.Disable(AuthDisableRequest.getDefaultInstance()));

    authStore.rollback();

    assertThat(authStore.working()).isSameAs(authStore.current());
    assertThat(authStore.current().enabled()).isTrue();
    authStore.current().requireWrite(alice(), key("a"));
    assertThat(authStore.tokens().use(SimpleTokens.digest(token))).isNull();
  }

  @Test
  void readAndWritePermissionsAreCheckedSeparately() {
    AuthState state = authStore.current();

    state.requireWrite(alice(), key("c"));
    state.requireRead(alice(), key("b"));
    assertThatThrownBy(() -> state.requireRead(alice(), key("c")))
        .isSameAs(EtcdError.PERMISSION_DENIED.exception());
    assertThatThrownBy(() -> state.requireRead(Caller.NOBODY, key("b")))
        .isSameAs(EtcdError.USER_EMPTY.exception());
    assertThatThrownBy(() -> state.requireRead(named("eve", 8), key("b")))
        .isSameAs(EtcdError.PERMISSION_DENIED.exception());
    assertThatThrownBy(() -> state.requireRead(named("alice", 7), key("b")))
        .isSameAs(EtcdError.AUTH_OLD_REVISION.exception());
    state.requireRead(named("root", 8), key("z"));
    state.requireRead(Caller.INTERNAL, key("z"));
  }

  @Test
  void rootCheckReportsWhyCallerIsRejected() {
    AuthState state = authStore.current();

    state.requireRoot(named("root", 1));
    assertThatThrownBy(() -> state.requireRoot(Caller.NOBODY))
        .isSameAs(EtcdError.USER_EMPTY.exception());
    assertThatThrownBy(() -> state.requireRoot(named("eve", 8)))
        .isSameAs(EtcdError.USER_NOT_FOUND.exception());
    assertThatThrownBy(() -> state.requireRoot(alice()))
        .isSameAs(EtcdError.PERMISSION_DENIED.exception());
  }

  @Test
  void userCheckRejectsAnonymousAndUnknownUsers() {
    AuthState state = authStore.current();

    state.requireUser(alice());
    state.requireUser(Caller.INTERNAL);
    assertThatThrownBy(() -> state.requireUser(Caller.NOBODY))
        .isSameAs(EtcdError.USER_EMPTY.exception());
    assertThatThrownBy(() -> state.requireUser(named("eve", 8)))
        .isSameAs(EtcdError.USER_NOT_FOUND.exception());
  }

  @Test
  void signedTokenIsRejectedAfterAuthRevisionChanges() {
    Caller.AuthenticatedUser root = new Caller.AuthenticatedUser("root", 8, Caller.Proof.SIGNED);
    authStore.requireValidToken(root);

    changePassword("root");

    authStore.current().requireRevision(root);
    assertThatThrownBy(() -> authStore.requireValidToken(root))
        .as("A-10")
        .isSameAs(EtcdError.AUTH_OLD_REVISION.exception());
    authStore.commit();
    assertThatThrownBy(() -> authStore.current().requireRevision(root))
        .isSameAs(EtcdError.AUTH_OLD_REVISION.exception());
    authStore.requireValidToken(new Caller.AuthenticatedUser("root", 9, Caller.Proof.SIGNED));
    authStore.requireValidToken(named("root", 8));
  }

  @Test
  void simpleTokenRevokedEarlierInSameBatchIsRejected() {
    Caller root =
        new Caller.AuthenticatedUser(
            "root", 8, new Caller.Proof.Token(SimpleTokens.digest(login("root"))));
    Caller alice =
        new Caller.AuthenticatedUser(
            "alice", 8, new Caller.Proof.Token(SimpleTokens.digest(login("alice"))));

    changePassword("root");

    assertThatThrownBy(() -> authStore.requireValidToken(root))
        .as("A-3")
        .isSameAs(EtcdError.INVALID_AUTH_TOKEN.exception());
    authStore.requireValidToken(alice);
  }

  @Test
  void grantReplacesPermissionOnSameRange() {
    grant("part", Permission.Type.READ, "a", "");
    grant("part", Permission.Type.READWRITE, "a", "d");

    AuthRoleGetResponse role =
        (AuthRoleGetResponse)
            run(new AuthCommand.RoleGet(AuthRoleGetRequest.newBuilder().setRole("part").build()));

    assertThat(role.getPermList())
        .extracting(
            p -> p.getPermType() + p.getKey().toStringUtf8() + p.getRangeEnd().toStringUtf8())
        .containsExactly("READWRITEad", "READa", "READb");
  }

  @Test
  void passwordChangeRevokesOnlyThatUsersTokens() {
    ByteString token = SimpleTokens.digest(login("alice"));
    ByteString roots = SimpleTokens.digest(login("root"));

    changePassword("alice");

    assertThat(authStore.tokens().use(token)).isNull();
    assertThat(authStore.tokens().use(roots)).isEqualTo("root");
    assertThat(rows)
        .containsEntry(List.of("authTokens", token), new MetaRow("authTokens", token, null))
        .containsEntry(
            List.of("authTokens", roots),
            new MetaRow("authTokens", roots, ByteString.copyFromUtf8("root")));
  }

  @Test
  void loginIsRecheckedIfPasswordChangedConcurrently() {
    var login = new AuthCommand.Login("alice", ByteString.copyFromUtf8("old"), "letters");

    AuthCommand.LoggedIn outcome = (AuthCommand.LoggedIn) run(login);

    assertThat(outcome.passwordChanged()).isTrue();
    assertThat(outcome.token()).isEmpty();
    assertThat(authStore.tokens().all()).isEmpty();
  }

  @Test
  void disablingAuthRevokesAllTokens() {
    login("alice");
    login("root");

    run(new AuthCommand.Disable(AuthDisableRequest.getDefaultInstance()));

    assertThat(authStore.tokens().all()).isEmpty();
    assertThat(authStore.working().revision()).isEqualTo(9);
  }

  @Test
  void anotherInstanceRebuildsSameStateFromMetaRows() {
    String token = login("alice");
    AuthStore other = authStore();

    rows.values().forEach(other::apply);
    other.commit();

    assertThat(other.current().enabled()).isTrue();
    assertThat(other.current().revision()).isEqualTo(8);
    assertThat(other.current().userNames()).containsExactly("alice", "root");
    other.current().requireWrite(alice(), key("a"));
    assertThat(other.tokens().use(SimpleTokens.digest(token))).isEqualTo("alice");
    assertThat(rows.keySet().toString()).doesNotContain(token);
  }

  @Test
  void anotherInstanceAppliesUserAndRoleDeletions() {
    AuthStore other = authStore();
    rows.values().forEach(other::apply);
    other.commit();
    rows.clear();
    String token = login("alice");
    run(new AuthCommand.UserDelete(AuthUserDeleteRequest.newBuilder().setName("alice").build()));
    run(new AuthCommand.RoleDelete(AuthRoleDeleteRequest.newBuilder().setRole("part").build()));

    rows.values().forEach(other::apply);
    assertThat(other.current().userNames()).hasSize(2);
    other.commit();

    assertThat(other.current().userNames()).containsExactly("root");
    assertThat(other.current().roleNames()).isEmpty();
    assertThat(other.current().revision()).isEqualTo(authStore.working().revision());
    assertThat(other.tokens().use(SimpleTokens.digest(token))).isNull();
  }

  @Test
  void namesAreListedInByteOrder() {
    addUser("\uffee");
    addUser("\ud83d\ude00");
    addUser("Z");

    assertThat(authStore.working().userNames())
        .containsExactly("Z", "alice", "root", "\uffee", "\ud83d\ude00");
  }
}
