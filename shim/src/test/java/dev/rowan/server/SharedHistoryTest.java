package dev.rowan.server;

import static dev.rowan.server.Commands.fails;
import static dev.rowan.server.Commands.succeeds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.ObjectArrays;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that what happens to one cluster's history leaves that of the others intact. */
final class SharedHistoryTest {
  private static final String HISTORY = "--history-retention=1h";
  private static final String MAP = "/a/configmaps/shop/c";

  @TempDir Path directory;

  /** Overwrites keys, and returns a revision at which they all still had the value "old". */
  private static String overwrite(Tenants store, String... keys) {
    Stream.of(keys).forEach(key -> store.put(key, "old"));
    String at = "--at=" + store.revision();
    Stream.of(keys).forEach(key -> store.put(key, "new"));
    return at;
  }

  private static void assertKept(Tenants store, String key, String at) {
    assertThat(succeeds(store.run("show", key, at)).out()).as(key).isEqualToIgnoringNewLines("old");
  }

  private static long historyBytes(Tenants store) {
    return store.client().diagnose().getHistoryBytes();
  }

  @Test
  void eventsAndLeasesOfEveryClusterAreExcludedButNotNamespacesOfThoseNames() throws Exception {
    String[] excluded = {
      "/a/events/shop/e", "/team/b/leases/kube-node-lease/n", "/registry/events/shop/e"
    };
    String[] kept = {MAP, "/a/configmaps/events/c", "/team/b/secrets/leases/s", "/app/events/1"};
    try (Tenants store = new Tenants(directory, HISTORY)) {
      store.put("/a/namespaces/kube-system", "");
      store.put("/team/b/namespaces/kube-system", "");
      String at = overwrite(store, ObjectArrays.concat(excluded, kept, String.class));

      store.compact();

      Stream.of(kept).forEach(key -> assertKept(store, key, at));
      Stream.of(excluded).forEach(key -> fails(store.run("show", key, at), "--history-exclude"));
    }
  }

  @Test
  void removingAnExclusionStartsOnlyThatPrefixOver() throws Exception {
    String event = "/b/events/shop/e";
    String at;
    try (Tenants store =
        new Tenants(directory, HISTORY, "--history-exclude=/a/events/,/b/events/")) {
      at = overwrite(store, MAP, event);
      store.compact();
    }
    try (Tenants store = new Tenants(directory, HISTORY, "--history-exclude=/a/events/")) {
      String later = overwrite(store, event);
      store.compact();

      assertKept(store, MAP, at);
      assertKept(store, event, later);
      fails(store.run("show", event, at), "before the start of the history");
    }
  }

  @Test
  void floodShortensOnlyTheHistoryOfItsOwnCluster() throws Exception {
    try (Tenants store = new Tenants(directory, HISTORY, "--history-quota-bytes=1MiB")) {
      String flooded = "/b/configmaps/shop/c";
      String at = overwrite(store, MAP, flooded);
      for (int i = 0; i < 1_500; i++) {
        store.put(flooded, "x".repeat(2_000));
      }
      String recent = overwrite(store, flooded);

      store.compact();

      await().until(() -> historyBytes(store) > 0 && historyBytes(store) <= 1 << 20);
      assertKept(store, MAP, at);
      assertKept(store, flooded, recent);
      fails(store.run("show", flooded, at), "before the start of the history");
      fails(store.run("sync", "/b/", at), "before the start of the history");
      fails(store.run("sync", "/", at), "before the start of the history");
      succeeds(store.run("sync", "/a/", at));
    }
  }

  @Test
  void erasedValuesLeaveTheHistory() throws Exception {
    String secret = "/a/secrets/shop/s";
    String tenant = "/b/secrets/shop/s";
    try (Tenants store = new Tenants(directory, HISTORY)) {
      String at = overwrite(store, MAP, secret, secret + "2", tenant);
      store.compact();
      store.delete(tenant);
      assertThat(succeeds(store.run("erase", "/b/")).out()).startsWith("Nothing was erased");
      fails(store.run("erase", "/b", "--write"), "A prefix ends with a slash");
      store.put("rowan/erased/" + secret, "");

      assertThat(succeeds(store.run("erase", "/b/", "--write")).out())
          .contains(
              "Erased the history of /b/", "etcdctl compact", "This server writes no archive");
      store.compact();

      await().until(() -> !store.run("deleted", "/b/").out().contains(tenant));
      long keptBytes = (MAP + "old" + secret + "2old").length();
      await().until(() -> historyBytes(store) == keptBytes);
      for (String erased : List.of(secret, tenant)) {
        assertThat(store.run("show", erased, at, "--show-secrets").status()).isNotZero();
      }
      assertThat(store.run("undelete", "/b/", "--write").out()).doesNotContain(tenant);
      assertThat(store.values("/b/")).isEmpty();
      assertThat(store.values(secret)).containsEntry("", "new");
      assertKept(store, MAP, at);
      assertThat(succeeds(store.run("show", secret + "2", at, "--show-secrets")).out())
          .contains("old");
      assertThat(succeeds(store.run("sync", "/a/", at)).out())
          .contains(
              "0       2       0  in all",
              "Left alone, because the source's history excludes them: 1 key");
    }
  }
}
