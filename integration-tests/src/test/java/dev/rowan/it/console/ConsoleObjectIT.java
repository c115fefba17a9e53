package dev.rowan.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import dev.rowan.it.Browser;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the console's page for a single key: its value, its list of changes, and the diffs between
 * revisions.
 */
@Suite.Clients
class ConsoleObjectIT extends OpenConsole {
  @Test
  void objectPageShowsRevisionsAndDiffs() {
    open("key?key=" + SampleObjects.WEB);
    awaitText("pre", "apiVersion: apps/v1", "replicas: 3");

    awaitText(".timeline", "replicas: 2 → 3, author not recorded by Kubernetes");
    browser.click(".timeline li:nth-child(2) a");
    awaitText("pre", "replicas: 2");
    browser.click("#tab-Difference");
    awaitText("pre del", "replicas: 1");
    awaitText("pre ins", "replicas: 2");

    String shared = urlFragment();
    open(shared.substring(2));
    awaitText("pre ins", "replicas: 2");
  }

  @Test
  void loadingOlderChangesKeepsTheDisplayedValue() {
    for (int i = 1; i <= 101; i++) {
      shop.put("/busy/a", "value " + i);
    }
    shop.delete("/busy/a");
    open("key?key=/busy/a");
    awaitText("pre", "value 101");

    awaitText(".timeline", "value 100 → value 101");
    browser.click(".timeline > .button");

    awaitText(".timeline", "created");
    assertThat(browser.text("pre")).contains("value 101");
    assertThat(browser.text(".notice.bad")).contains("This is what was deleted");
  }

  @Test
  void valueIsShownEvenIfPreviousValueWasCompacted() {
    try (Server withoutHistory = Rowan.overSqlite("--enable-console");
        Client own = withoutHistory.client()) {
      SampleObjects store = new SampleObjects(own);
      store.put("/quiet/a", "old");
      store.put("/quiet/a", "new");
      long newest = store.put("/other", "");
      var _ =
          own.kv()
              .compact(
                  CompactionRequest.newBuilder().setRevision(newest).setPhysical(true).build());

      try (Visit _ = open(withoutHistory, "key?key=/quiet/a")) {
        browser.click(".timeline li a");
        await().until(() -> urlFragment().contains("rev="));
        awaitText("pre", "new");
        browser.click("#tab-Difference");

        awaitText(".notice", "The history no longer has the value at revision 2");
        assertThat(browser.text("pre")).contains("new");
      }
      var _ = browser.log(); // Discard the browser's log entry for the rejected request.
    }
  }

  @Test
  void secretsAreHiddenByDefaultAndRevealingThemIsLogged() {
    open("key?key=" + SampleObjects.TOKEN);
    awaitText("pre", "password: (hidden)");
    awaitText(".notice", "the server logs");
    assertThat(server.process().log()).doesNotContain("the values of secrets were asked for");

    browser.click("#reveal");

    awaitText("pre", "password: b3BlbiBzZXNhbWU=");
    awaitText("#decoded", "open sesame");
    assertThat(focused()).isEqualTo("title");
    assertThat(server.process().log()).contains("the values of secrets were asked for");
  }

  @Test
  void timelineShowsFieldManagerAndCollapsesStatusChanges() {
    String key = "/registry/replicasets/shop/web-1";
    String set =
        """
        {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "web-1", "namespace": "shop",
          "ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}],
          "managedFields": [{"manager": "helm", "time": "2026-12-18T03:10:%1$sZ"}]},
         "spec": {"image": "1.%1$s"}, "status": {"ready": %2$d}}
        """;
    shop.put(key, set.formatted("20", 0));
    for (int ready = 0; ready < 3; ready++) {
      shop.put(key, set.formatted("30", ready));
    }

    open("key?key=" + key);
    awaitText(".timeline", "2 changes of status", "image: 1.20 → 1.30, by helm");
    browser.click("#tab-Difference");
    awaitText("pre ins", "1.30");
    browser.click("#tab-Value");
    browser.click(".facts a");
    awaitText("h1", "web Deployment in shop");
  }

  /**
   * A diff is complete if both inputs can be reconstructed from it. It is minimal if its unchanged
   * lines form a longest common subsequence.
   */
  @Test
  void diffsAreCompleteAndMinimal() {
    open("");
    String check =
        """
        return import('/console/diff.js').then(({diff}) => {
          const common = (a, b) => a.length === 0 || b.length === 0 ? 0
            : a[0] === b[0] ? 1 + common(a.slice(1), b.slice(1))
              : Math.max(common(a.slice(1), b), common(a, b.slice(1)));
          const lines = () => Array.from({length: random() * 8}, () => 'abc'[Math.floor(random() * 3)]);
          for (let i = 0; i < 2000; i++) {
            const [one, other] = [lines(), lines()];
            const steps = diff(one, other);
            const without = kind => steps.filter(step => step.kind !== kind).map(step => step.text).join();
            const same = steps.filter(step => step.kind === 'same').length;
            if (without('new') !== one.join() || without('old') !== other.join() || same !== common(one, other)) {
              return one + ' and ' + other;
            }
          }
          return '';
        })\
        """;

    assertThat(browser.run(withRandom(check)).getAsString()).isEmpty();
  }

  @Test
  void collapsedUnchangedLinesCanBeExpanded() {
    String lines = "a line\n".repeat(20);
    shop.put("/folded/a", "old\n" + lines);
    shop.put("/folded/a", "new\n" + lines);
    open("key?key=/folded/a");
    browser.click("#tab-Difference");
    awaitText("pre", "17 lines without changes");

    browser.run("document.querySelector('.fold').focus()");
    browser.press(Browser.ENTER);

    await().until(() -> browser.text(".fold").isEmpty());
    assertThat(browser.run("return document.activeElement.className").getAsString())
        .isEqualTo("line");
    String unfold =
        """
        return import('/console/value.js').then(({diffView}) => {
          const lines = 'a line\\n'.repeat(150000);
          const view = diffView('old\\n' + lines, 'new\\n' + lines, '');
          for (let button; (button = view.querySelector('button'));) {
            button.click();
          }
          return view.childElementCount;
        })\
        """;
    assertThat(browser.run(unfold).getAsInt()).isEqualTo(150_002);
  }

  @Test
  void jsonDiffMarksOnlyChangedFields() {
    shop.put("/json/b", "{\"a\":1,\"b\":2}");
    shop.put("/json/b", "{\"a\":1,\"b\":3}");
    open("key?key=/json/b");
    browser.click("#tab-Difference");

    awaitText("pre ins", "\"b\": 3");
    assertThat(browser.text("pre del")).doesNotContain("\"a\"");
  }

  @Test
  void diffDoesNotClaimHiddenSecretValuesAreEqual() {
    String key = "/registry/secrets/other/rotated";
    for (String password : new String[] {"b2xk", "bmV3"}) {
      shop.put(
          key,
          """
          {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "rotated",
           "namespace": "other"}, "data": {"password": "%s"}}\
          """
              .formatted(password));
    }
    open("key?key=" + key);
    browser.click("#tab-Difference");

    awaitText("main", "Nothing else differs.");
  }

  @Test
  void oversizedOrDeeplyNestedJsonIsShownUnformatted() {
    shop.put("/deep/a", "[".repeat(5000) + "1" + "]".repeat(5000));
    shop.put("/deep/a", "[".repeat(5000) + "2" + "]".repeat(5000));
    shop.put("/deep/b", "[".repeat(240) + "0,".repeat(100_000) + "0" + "]".repeat(240));

    open("key?key=/deep/a");
    awaitText(".notice", "shown as it is stored, because it has more than 320 levels");
    awaitText("pre", "[[[2]]]");
    browser.click("#tab-Difference");
    awaitText("pre ins mark", "2");
    awaitText("pre ins", "characters not shown");
    open("key?key=/deep/b");
    awaitText(".notice", "characters with indentation");
  }

  @Test
  void longValuesAndDiffsAreShownInChunks() {
    shop.put("/long/a", "0\n".repeat(740_000));
    shop.put("/long/a", "1\n".repeat(740_000));

    open("key?key=/long/a");
    awaitText(".fold", "1,460,000 characters left");
    browser.run("document.querySelector('.fold').click()");
    awaitText(".fold", "1,440,000 characters left");
    browser.click("#tab-Difference");
    awaitText(".fold", "1,470,000 lines left");
    awaitText(".notice", "Too many lines differ");
  }

  /**
   * The id in this value is too large for JavaScript to represent exactly, so the console must keep
   * it as text.
   */
  @Test
  void largeNumbersInJsonKeepTheirPrecision() {
    shop.put("/json/a", "{\"id\":12345678901234567890,\"list\":[1,{}],\"text\":\"a, {b\"}");
    open("key?key=/json/a");

    awaitText("pre", "  \"id\": 12345678901234567890,\n", "    {}\n", "  \"text\": \"a, {b\"\n}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a       | a\\n     | a\\u{a}
          a\\nb   | a\\r\\nb | a\\u{d}
          {"a":1} | {"a": 1} | {"a": 1}
          """)
  void differenceInWhiteSpaceIsVisible(String before, String after, String shown) {
    shop.put("/space/a", before.translateEscapes());
    shop.put("/space/a", after.translateEscapes());

    open("key?key=/space/a");
    browser.click("#tab-Difference");

    awaitText("pre ins", shown);
  }

  @Test
  void backToNowLeavesTheSelectedRevision() {
    long old = shop.put("/now/a", "old");
    shop.put("/now/a", "new");
    open("key?key=/now/a&at=%s&rev=%1$s".formatted(old));
    awaitText("pre", "old");

    browser.click("#past a");

    awaitText("pre", "new");
  }
}
