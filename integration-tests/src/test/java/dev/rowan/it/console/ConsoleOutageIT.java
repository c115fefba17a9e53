package dev.rowan.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.rowanpb.HistoryGrpc;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that an open page notices when its server stops or freezes, and when it returns. */
@Suite.Clients
class ConsoleOutageIT extends OpenConsole {
  private static final String NOT_RESPONDING = "The server is not responding.";

  /** Discards the browser's entries for failed requests, after checking that it has no others. */
  @AfterEach
  void discardFailedRequests() {
    browser.load("about:blank");
    assertThat(browser.log()).allMatch(line -> line.contains("Failed to load resource"));
  }

  @Test
  void storeViewWarnsWhileTheServerIsStopped() {
    try (Server own = Embedded.overSqlite("--enable-console");
        Visit _ = open(own, "")) {
      awaitText("#server", "one file");

      own.running().stop();
      awaitText("#away", NOT_RESPONDING, "Nothing on this page is newer than");
      assertThat(browser.text("#server")).isEmpty();
      await().until(() -> browser.text("#problems").isEmpty());

      own.running().startAgain();
      awaitText("#server", "one file");
      awaitText("#problems", "No problems found.");
      assertThat(browser.text("#away")).isEmpty();
    }
  }

  @Test
  void viewThatFailedRecoversWithoutAClick() {
    try (Server own = Embedded.overSqlite("--enable-console");
        Visit _ = open(own, "")) {
      awaitText("#server", "one file");
      own.running().stop();
      browser.click("#views a[href^='#/keys']");
      awaitText("main [role=alert]", NOT_RESPONDING);
      browser.click("#retry");
      await().until(() -> focused().equals("retry"));

      own.running().startAgain();

      awaitText("#summary", "There are no such keys");
      assertThat(focused()).isEqualTo("title");
    }
  }

  @Test
  void liveViewNoticesAFrozenServer() {
    open("live?below=/frozen/");
    awaitText("#summary", "Watching");

    server.process().suspend();
    try {
      awaitText("#away", NOT_RESPONDING);
      awaitText("#summary", "The connection was lost");
      browser.click("#pause");
      browser.click("#pause");
      assertThat(browser.text("#summary")).doesNotContain("Watching");
    } finally {
      server.process().resume();
    }

    shop.put("/frozen/a", "");
    awaitText("tbody", "created");
    await().until(() -> browser.text("#away").isEmpty());
  }

  @Test
  void changeDuringAnOutageHasItsOwnTime() {
    open("live?below=/missed/");
    awaitText("#summary", "Watching");
    disconnect();
    long revision = shop.put("/missed/a", "");
    HistoryRangeRequest.Builder request =
        HistoryRangeRequest.newBuilder().setKey(Requests.bytes("/missed/a"));
    request.getAtBuilder().setRevision(revision);
    long millis =
        HistoryGrpc.newBlockingStub(shop.client().channel())
            .range(request.build())
            .getRows(0)
            .getTimeMs();

    browser.setOffline(false);

    String shown = "return Date.parse(document.querySelector('tbody time')?.dateTime) || 0";
    await().until(() -> browser.run(shown).getAsLong() == millis);
  }

  @Test
  void changesThatWereCompactedDuringAnOutageAreReported() {
    open("live?below=/compacted/");
    awaitText("#summary", "Watching");
    disconnect();
    shop.put("/compacted/a", "1");
    long newest = shop.put("/compacted/a", "2");
    var _ = shop.client().kv().compact(CompactionRequest.newBuilder().setRevision(newest).build());

    browser.setOffline(false);

    awaitText("main .notice.bad", "Changes before revision " + newest + " may be missing");
    shop.put("/compacted/later", "");
    awaitText("tbody", "later");
  }

  private static void disconnect() {
    browser.setOffline(true);
    awaitText("#summary", "The connection was lost");
  }
}
