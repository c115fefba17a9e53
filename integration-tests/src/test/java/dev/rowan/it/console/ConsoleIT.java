package dev.rowan.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import dev.rowan.it.Browser;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the web console as an operator uses it: browsing keys, viewing past states, downloading
 * manifests and following live changes.
 */
@Suite.Clients
class ConsoleIT extends OpenConsole {
  private static final int KEYS = 250;

  /** A number of keys too large for the server to search in a single call. */
  private static final int MANY_KEYS = 60_000;

  @Test
  void userCanDrillDownFromResourceToObject() {
    open("");
    awaitText(
        "main",
        "What fills the store",
        "/registry/deployments/",
        "/registry/secrets/",
        "other keys");

    browser.click("[aria-label='Parts of /registry/configmaps/']");
    browser.click("tr.part a[href*='configmaps/shop/']");
    awaitText("h1", "/registry/configmaps/shop/");
    browser.click("tbody .main a");
    awaitText("h1", "settings");
    awaitText("pre", "kind: ConfigMap", "colour: red");
  }

  @Test
  void keyListSupportsPagingFilteringAndBackButton() {
    for (int i = 0; i < KEYS; i++) {
      shop.put("/many/%03d".formatted(i), "x");
    }
    open("keys?below=/many/");
    awaitText("#summary", "250 keys", "100 keys on this page");
    browser.click("a[rel=next]");
    awaitText("tbody", "100", "199");

    browser.run("history.back()");
    awaitText("tbody", "000", "099");

    browser.type("#text", "12");
    awaitText("#summary", "13 keys");
    awaitText("tbody", "012", "112", "129", "212");
    assertThat(urlFragment()).contains("text=12");
    assertThat(browser.run("return document.activeElement.id").getAsString()).isEqualTo("text");
  }

  @Test
  void backButtonReturnsToTheSamePlaceInAList() {
    IntStream.range(0, 100).forEach(i -> shop.put("/scrolled/%03d".formatted(i), "x"));
    open("keys?below=/scrolled/");
    browser.click("tbody tr:last-child a");
    awaitText("h1", "099");

    browser.run("history.back()");

    awaitText("#summary", "100 keys");
    assertThat(browser.run("return scrollY").getAsInt()).isGreaterThan(1000);
  }

  @Test
  void prefixThatEndsWithinANameShowsWholeNames() {
    shop.put("/app/item-25", "");
    shop.put("/app/item-250", "");

    open("keys?below=/app/item-25");

    awaitText("tbody tr:first-child .main", "item-25");
    awaitText("tbody tr:last-child .main", "item-250");
  }

  @ParameterizedTest
  @CsvSource({
    "2027-02-31, false", "2027-01-09 25:00, false", "soon, false", "yesterday 23:30, true",
    "9:05, true", "2027-01-09T13:32:08Z, true", "2027-01-09T13:32:08.5+01:00, true", "2h ago, true"
  })
  void momentDialogAcceptsOnlyRealTimes(String time, boolean valid) {
    open("keys");
    browser.click("#moment");

    browser.type("#at-time", time);

    assertThat(
            browser.run("return document.getElementById('at-time').validity.valid").getAsBoolean())
        .isEqualTo(valid);
  }

  @ParameterizedTest
  @CsvSource({
    "text=web, keys that contain \"web\"",
    "below=/registry/configmaps/, keys below /registry/configmaps/",
    "at=DURING, keys deleted up to revision DURING"
  })
  void filteredRestoreSaysThatItIsPartial(String query, String description) throws IOException {
    String name = "filtered-" + query.length();
    String namespace = "/registry/namespaces/" + name;
    String map = "/registry/configmaps/%s/web".formatted(name);
    String object =
        "{\"apiVersion\": \"v1\", \"kind\": \"%s\", \"metadata\": {\"name\": \"%s\"%s}}";
    shop.put(namespace, object.formatted("Namespace", name, ""));
    shop.put(map, object.formatted("ConfigMap", "web", ", \"namespace\": \"" + name + "\""));
    long marked =
        shop.put(
            namespace,
            object.formatted(
                "Namespace", name, ", \"deletionTimestamp\": \"2026-12-18T03:10:00Z\""));
    shop.delete(map);
    shop.delete(namespace);
    String filter = query.replace("DURING", String.valueOf(marked + 1));
    String keys = description.replace("DURING", String.valueOf(marked + 1));

    open("deleted?namespace=" + name + "&" + filter);
    awaitText("tbody", "namespace " + name + ", 1 object only " + keys);
    browser.click(".incidents .button");
    awaitText("h1", "was deleted: only " + keys);
    browser.click("#save-manifests");

    awaitText("#command", "-partial.yaml");
    String command = browser.text("#command");
    Path file = browser.downloads().resolve(command.substring(command.lastIndexOf(' ') + 1));
    await().until(() -> Files.exists(file));
    assertThat(Files.readString(file)).startsWith("# A filter limits this file to " + keys + ".\n");

    browser.click("#partial a");
    awaitText("tbody", "namespace " + name + ", 2 objects");
    browser.click(".incidents .button");
    awaitText(".objects", "Namespace " + name, "ConfigMap");
    assertThat(browser.text("#partial")).isEmpty();

    browser.click("#deletions a[href*='below=/registry/configmaps/']");
    awaitText("#partial", "keys below /registry/configmaps/");
  }

  @Test
  void searchFindsMatchBeyondFirstBatchOfKeys() {
    try (Server own =
            Embedded.overSqlite(
                "--enable-console", "--history-retention=1h", "--max-txn-ops=" + MANY_KEYS);
        Client client = own.client()) {
      SampleObjects store = new SampleObjects(client);
      TxnRequest.Builder keys = Requests.txn();
      for (int i = 0; i < MANY_KEYS; i++) {
        keys.addSuccess(Requests.op(Requests.put("/past/%06d".formatted(i), "")));
      }
      var _ = client.kv().txn(keys.build());
      long then = store.put("/past/needle", "");
      var _ = client.kv().deleteRange(Requests.delete("/past/", "/past0").build());
      long newest = store.put("/other", "");
      var _ =
          client
              .kv()
              .compact(
                  CompactionRequest.newBuilder().setRevision(newest).setPhysical(true).build());

      try (Visit _ = open(own, "keys?below=/past/&text=needle&at=" + then)) {
        awaitText("tbody", "needle");
      }
    }
  }

  @Test
  void backButtonResetsInputFieldsToMatchThePage() {
    open("keys");
    browser.type("#below", "/registry/pods/" + Browser.ENTER);
    awaitText("#summary", "There are no such keys");

    browser.run("history.back()");

    await().until(() -> !browser.text("#summary").contains("no such keys"));
    assertThat(browser.run("return document.getElementById('below').value").getAsString())
        .isEmpty();
  }

  @Test
  void choosingPastRevisionByKeyboardShowsOldValueAndBanner() {
    long before = shop.put("/moment/a", "old");
    shop.put("/moment/a", "new");
    open("key?key=/moment/a");
    awaitText("pre", "new");

    browser.run("document.getElementById('moment').focus()");
    browser.press(Browser.ENTER);
    awaitText("dialog[open]", "Which moment");
    browser.run("document.getElementById('at-revision').focus()");
    browser.press(before + Browser.ENTER);

    awaitText("#past", "You see the past", "revision " + before);
    awaitText("pre", "old");
    browser.click("#past a");
    awaitText("pre", "new");
    assertThat(browser.text("#past")).isEmpty();
  }

  @Test
  void enteringTimestampDisplaysValueAtThatTime() {
    shop.put("/timed/a", "here");
    open("key?key=/timed/a");
    awaitText("pre", "here");
    String time =
        browser.run("return document.querySelector('.timeline time').title").getAsString();

    browser.click("#moment");
    awaitText("dialog[open]", "The history begins");
    var _ =
        browser.run(
            "document.getElementById('at-time').value = arguments[0]",
            time.substring(0, "2026-12-24 04:45:52".length()));
    browser.click("dialog form button");

    awaitText("#past", "You see the past");
    awaitText("pre", "here");
  }

  @Test
  void urlWithInvalidPointInTimeShowsError() {
    open("keys?at=yesterday");

    awaitText("main [role=alert]", "\"yesterday\" is neither a time nor a revision.");
    browser.click("#past a");
    awaitText("#summary", "key");
  }

  @Test
  void deletedNamespaceCanBeDownloadedAsManifests() throws Exception {
    String namespace = "/registry/namespaces/lost";
    String marked =
        "{\"apiVersion\": \"v1\", \"kind\": \"Namespace\", \"metadata\": {\"name\": \"lost\"%s}}";
    shop.put(namespace, marked.formatted(""));
    for (String name : List.of("settings", "unwanted", "revoked")) {
      shop.put(
          "/registry/configmaps/lost/" + name,
          """
          {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "%s", "namespace": "lost"},
           "data": {"a": "kept"}}
          """
              .formatted(name));
    }
    shop.delete("/registry/configmaps/lost/revoked");
    shop.put(namespace, marked.formatted(", \"deletionTimestamp\": \"2026-12-18T03:10:00Z\""));
    shop.delete("/registry/configmaps/lost/settings");
    shop.delete("/registry/configmaps/lost/unwanted");
    shop.delete(namespace);

    open("deleted");
    awaitText("#summary", "newest first");
    browser.type("#namespace", "lost" + Browser.ENTER);
    awaitText("#summary", "4 deletions in 2 incidents");
    awaitText("tbody", "namespace lost, 3 objects", "ConfigMap revoked in lost", "missing");
    browser.click("a.before");
    awaitText("#summary", "3 keys");
    browser.run("history.back()");
    browser.click(".incidents .button");
    awaitText(".objects", "Namespace lost", "ConfigMap lost/settings", "ConfigMap lost/unwanted");
    browser.click(".objects li:last-child input");
    browser.click("#preview summary");
    awaitText("#preview pre", "a: kept", "you left it out");
    browser.click("#save-manifests");
    awaitText(".notice.good", "2 objects", "Namespace, ConfigMap");
    assertThat(focused()).isEqualTo("save-manifests");
    String command = browser.text("#command");
    assertThat(command).startsWith("kubectl apply --server-side -f rowan-lost-");
    Path file = browser.downloads().resolve(command.substring(command.lastIndexOf(' ') + 1));
    await().until(() -> Files.exists(file));
    assertThat(Files.readString(file))
        .containsSubsequence("kind: Namespace", "kind: ConfigMap")
        .contains("name: lost", "a: kept")
        .doesNotContain("name: unwanted", "name: revoked");
  }

  @Test
  void deletionsOfControllerOwnedObjectsAreHiddenByDefault() {
    for (String name : new String[] {"written", "generated"}) {
      String pod =
          """
          {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "%s", "namespace": "calm",
           "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "controller": %b}]}}
          """
              .formatted(name, name.equals("generated"));
      shop.put("/registry/pods/calm/" + name, pod);
      shop.delete("/registry/pods/calm/" + name);
    }

    open("deleted?namespace=calm");
    awaitText("#summary", "1 deletion in 1 incident");
    awaitText("tbody", "Pod written");
    assertThat(browser.run("return document.querySelectorAll('.bars .deleted').length").getAsInt())
        .isOne();
    browser.click("#noise");
    awaitText("#summary", "2 deletions");

    open("");
    awaitText("#recent", "Pod written in calm");
    awaitText("main", "Set one up with --backup-url");
  }

  @Test
  void liveChangeSummariesIncludeChangedFieldPaths() {
    String key = "/registry/deployments/paths/web";
    String web =
        """
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "labels": {"a.b/c": "%s"}},
         "spec": {"containers": [{"name": "web", "env": [{"name": "A", "value": "%1$s"}%s]}]}}
        """;
    long first = shop.put(key, web.formatted("1", ""));
    open("live?namespace=paths");
    awaitText("#summary", "Watching");
    shop.put(key, web.formatted("2", ", {\"name\": \"LOG\", \"value\": \"debug\"}"));
    awaitText("tbody", "labels a.b/c: 1 → 2, env A value: 1 → 2, env LOG: added");

    open("changes?namespace=paths&at=" + first);
    awaitText("#past time", ":");
    awaitText("#past", "revision " + first);
    browser.type("#since", "2h ago" + Browser.ENTER);
    await().until(() -> urlFragment().contains("since="));
  }

  @Test
  void recentChangesAreSummarizedWithLeasesHiddenByDefault() {
    shop.put("/registry/leases/shop/leader", "");
    open("changes?namespace=shop");
    awaitText("tbody", "Deployment", "replicas: 2 → 3");
    assertThat(browser.text("tbody")).doesNotContain("leader");
    browser.click("#noise");
    awaitText("tbody", "leader");

    browser.click(".bars button:last-child");
    awaitText("#past", "You see the past");
  }

  @Test
  void searchIgnoresCaseAndAcceptsShortKindNames() {
    open("keys?text=WEB");
    awaitText("tbody", "Deployment", "shop", "web");

    open("keys");
    awaitText("#kind", "ConfigMap");
    browser.type("#below", "cm" + Browser.ENTER);
    awaitText("h1", "/registry/configmaps/");
  }

  @Test
  void encryptedObjectIsReportedAsNotRestorable() {
    String secret = "/registry/secrets/sealed/password";
    shop.put(secret, "k8s:enc:aescbc:v1:key1:0123456789abcdef");
    shop.delete(secret);

    open("deleted?namespace=sealed");
    awaitText("#summary", "1 deletion");
    browser.click(".incidents .button");
    awaitText(
        ".notice.bad",
        "cannot bring back 1 object",
        "encrypted with aescbc",
        secret,
        "rowan undelete");
  }

  @Test
  void liveViewShowsNewChangesAndCanBePaused() {
    open("live?below=/live/");
    awaitText("#summary", "Watching");
    shop.put("/live/a", "1");
    awaitText("tbody", "created", "a", "1 B");

    browser.click("#pause");
    shop.put("/live/b", "1");
    awaitText("#summary", "Paused. 1 newer change");
    assertThat(browser.text("tbody")).doesNotContain("b");

    browser.click("#pause");
    awaitText("tbody", "b");
  }

  @Test
  void htmlInKeysAndValuesIsShownAsPlainText() {
    String evil = "<img src=x onerror=document.title='caught'>";
    shop.put("/evil/" + evil, evil + "<script>document.title='caught'</script>");

    open("keys?below=/evil/");
    awaitText("tbody", evil);
    browser.click("tbody a");
    awaitText("pre", evil);

    assertThat(browser.run("return document.querySelectorAll('main img, main script').length"))
        .hasToString("0");
    assertThat(browser.run("return document.title").getAsString()).endsWith(evil + " · Rowan");
  }

  /**
   * Keys are arbitrary bytes, but the console displays them as editable text, so the conversion to
   * text must be reversible.
   */
  @Test
  void displayedKeyParsesBackToTheSameBytes() {
    open("");
    String check =
        """
        return import('/console/bytes.js').then(({fromText, show}) => {
          const byte = String.fromCharCode;
          const parts = ['/', 'a', byte(92), 'x41', 'u{41}', byte(0), byte(255), byte(195, 164), byte(226, 128, 139)];
          for (let i = 0; i < 5000; i++) {
            const key = Array.from({length: 6}, () => parts[Math.floor(random() * parts.length)]).join('');
            if (fromText(show(key)) !== key) {
              return show(key);
            }
          }
          return '';
        })\
        """;

    assertThat(browser.run(withRandom(check)).getAsString()).isEmpty();
  }

  /** No page is wider than the window, whatever the length of the names. */
  @ParameterizedTest
  @ValueSource(ints = {360, 700, 1000})
  void pagesFitInTheWindow(int width) {
    shop.put("/registry/validatingadmissionpolicybindings/system-" + "long".repeat(12), "x");
    shop.put("/registry/horizontalpodautoscalers/kube-node-lease-and-more/web", "x");
    browser.resize(width, 740, true);
    try {
      for (String place :
          List.of("", "keys", "changes", "deleted", "live", "key?key=" + SampleObjects.WEB)) {
        open(place);
        await().until(() -> !browser.text("#title").isEmpty());
        assertThat(browser.text(".notice.bad")).as(place).isEmpty();
        assertThat(browser.run("return document.documentElement.scrollWidth").getAsInt())
            .as(place)
            .isLessThanOrEqualTo(width);
      }
      open("");
      awaitText(".tree thead", "Keys", "Size", "Old revisions", "Writes/s");
    } finally {
      browser.resize(1280, 800, false);
    }
  }

  /** The summary arrives after the view, so a click could otherwise miss its target. */
  @Test
  void serverSummaryDoesNotMoveThePage() {
    open("keys");
    awaitText("#server", "one file");
    String movedBy =
        """
        const server = document.getElementById('server');
        const summary = server.firstChild;
        summary.querySelector('strong').textContent = arguments[0];
        const positions = () => ['main', 'views', 'refresh']
          .map(id => document.getElementById(id).getBoundingClientRect())
          .flatMap(box => [box.left, box.top]);
        server.replaceChildren();
        const before = positions();
        server.replaceChildren(summary);
        return Math.max(...positions().map((now, i) => Math.abs(now - before[i])));\
        """;

    List<String> moves = new ArrayList<>();
    for (int width = 360; width <= 1280; width += 40) {
      browser.resize(width, 800, false);
      for (String name : List.of("default", "control-plane-".repeat(5))) {
        double pixels = browser.run(movedBy, name).getAsDouble();
        if (pixels > 0) {
          moves.add("%.0f px in a window of %d px, with %s".formatted(pixels, width, name));
        }
      }
    }

    assertThat(moves).isEmpty();
  }
}
