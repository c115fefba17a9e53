package dev.rowan.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Seed;
import dev.rowan.it.Browser;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;

/**
 * Base class that starts a store without authentication, and a Chromium browser for its console.
 * All tests of a class share the store and the browser.
 */
abstract class OpenConsole {
  static Server server;
  static Browser browser;
  static SampleObjects shop;
  private static Client client;

  @BeforeAll
  static void start() {
    browser = Browser.open();
    server = Rowan.overSqlite("--enable-console", "--history-retention=1h");
    client = server.client();
    shop = new SampleObjects(client);
    shop.fill();
    shop.put("greeting", "hello"); // This key has no path prefix.
  }

  @AfterAll
  static void stop() {
    if (server != null) {
      client.close();
      server.close();
      browser.close();
    }
  }

  @BeforeEach
  void clearBrowserLog() {
    var _ = browser.log();
  }

  /** Asserts that no page violated its own content security policy, and that no script failed. */
  @AfterEach
  void assertBrowserLogIsEmpty() {
    assertThat(browser.log()).isEmpty();
  }

  static void open(String urlFragment) {
    var _ = open(server, urlFragment);
  }

  /** An open page. It must be left before its server stops, or its next heartbeat logs an error. */
  interface Visit extends AutoCloseable {
    @Override
    void close();
  }

  static Visit open(Server shown, String urlFragment) {
    browser.load("http://127.0.0.1:" + shown.port() + "/console/#/" + urlFragment);
    return () -> browser.load("about:blank");
  }

  static String focused() {
    return browser.run("return document.activeElement.id").getAsString();
  }

  static void awaitText(String selector, String... texts) {
    await().untilAsserted(() -> assertThat(browser.text(selector)).contains(texts));
  }

  static String urlFragment() {
    return browser.run("return location.hash").getAsString();
  }

  /**
   * Prepends a seeded {@code random} function to a script, because JavaScript's built-in generator
   * can't be seeded.
   */
  static String withRandom(String script) {
    return """
    let state = %d;
    const random = () => (state = state * 48271 %% 2147483647) / 2147483647;
    """
            .formatted(1 + Math.floorMod(Seed.get(), Integer.MAX_VALUE - 1))
        + script;
  }
}
