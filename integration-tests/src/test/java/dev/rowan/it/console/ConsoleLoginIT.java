package dev.rowan.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Suite;
import dev.rowan.it.Browser;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import dev.rowan.proto.authpb.Permission;
import dev.rowan.proto.etcdserverpb.AuthEnableRequest;
import dev.rowan.proto.etcdserverpb.AuthGrpc;
import dev.rowan.proto.etcdserverpb.AuthRoleAddRequest;
import dev.rowan.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.rowan.proto.etcdserverpb.AuthUserAddRequest;
import dev.rowan.proto.etcdserverpb.AuthUserGrantRoleRequest;
import org.junit.jupiter.api.Test;

/** Tests the web console against a store that has authentication enabled. */
@Suite.Clients
class ConsoleLoginIT {
  private static final String PASSWORD = "open sesame";

  /**
   * Adds root and alice, and enables authentication. Alice may read only the keys under
   * /config/public/, which are just part of the prefix /config/.
   */
  private static void addUsers(Client client) {
    var auth = AuthGrpc.newBlockingStub(client.channel());
    for (String name : new String[] {"root", "alice"}) {
      var _ =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("alice")
                .setPerm(
                    Permission.newBuilder()
                        .setKey(ByteString.copyFromUtf8("/config/public/"))
                        .setRangeEnd(ByteString.copyFromUtf8("/config/public0")))
                .build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static void awaitText(Browser browser, String selector, String... texts) {
    await().untilAsserted(() -> assertThat(browser.text(selector)).contains(texts));
  }

  private static void login(Browser browser, String name) {
    awaitText(browser, "h1", "Log in");
    browser.type("#name", name);
    browser.type("#password", PASSWORD + Browser.ENTER);
  }

  @Test
  void revealedSecretsAreHiddenAgainAfterLogout() {
    try (Browser browser = Browser.open();
        Server server = Embedded.overSqlite("--enable-console");
        Client client = server.client()) {
      new SampleObjects(client).fill();
      addUsers(client);

      browser.load(
          "http://127.0.0.1:" + server.port() + "/console/#/key?key=" + SampleObjects.TOKEN);
      login(browser, "root");
      browser.click("#reveal");
      awaitText(browser, "pre", "password: b3BlbiBzZXNhbWU=");
      browser.click("#logout");
      login(browser, "root");

      awaitText(browser, "pre", "password: (hidden)");
    }
  }

  @Test
  void userSeesPermittedKeysAndLoginIsNotPersisted() {
    try (Browser browser = Browser.open();
        Server server = Embedded.overSqlite("--enable-console");
        Client client = server.client()) {
      new SampleObjects(client).put("/config/public/greeting", "hello");
      addUsers(client);
      String console = "http://127.0.0.1:" + server.port() + "/console/#/";
      String page = console + "key?key=/config/public/greeting";

      browser.load(page);
      awaitText(browser, "h1", "Log in");
      browser.type("#name", "alice");
      browser.type("#password", "wrong" + Browser.ENTER);
      awaitText(browser, "main [role=alert]", "invalid user ID or password");
      browser.type("#password", PASSWORD + Browser.ENTER);
      awaitText(browser, "pre", "hello");

      browser.click("#views a[href^='#/keys']");
      awaitText(browser, "tbody", "greeting");
      browser.click("#brand");
      await()
          .untilAsserted(() -> {
            // Keep refreshing, because the server may still be counting the keys.
            browser.click("#refresh");
            assertThat(browser.text("main")).contains("Your keys", "/config/public/");
          });

      assertThat(
              browser.run(
                  "return localStorage.length + sessionStorage.length + document.cookie.length"))
          .hasToString("0");
      browser.load(console + "live?below=/config/public/");
      login(browser, "alice");
      awaitText(browser, "#summary", "Watching");
    }
  }
}
