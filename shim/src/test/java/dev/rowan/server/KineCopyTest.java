package dev.rowan.server;

import static dev.rowan.server.Commands.run;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.server.Commands.Output;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code rowan copy} into kine's table, and {@code rowan sync} from it. */
final class KineCopyTest {
  @TempDir Path directory;

  private String store() {
    return "sqlite://" + directory.resolve("data/rowan.db");
  }

  private String kine() {
    return "kine:sqlite://" + directory.resolve("state.db");
  }

  @Test
  void keysOfOneTransactionGetRevisionsOfTheirOwn() throws Exception {
    try (Tenants store = new Tenants(directory)) {
      store.put("/a/gone", "1");
      store.put("/a/leased", "1", store.client().grant(900));
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (String key : List.of("/a/first", "/a/second")) {
        txn.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8(key));
      }
      var _ = KVGrpc.newBlockingStub(store.client().channel()).txn(txn.build());
      store.delete("/a/gone");
    }

    assertThat(run("copy", store(), kine()).out()).contains("3 keys", "above revision 7");

    List<String> rows = new ArrayList<>();
    try (KineTable table = new Endpoint.Sqlite(directory.resolve("state.db")).openKine()) {
      table.rows(
          row -> rows.add(row.key().toStringUtf8() + " " + row.revision() + " " + row.leaseId()));
    }
    assertThat(rows).containsExactly("/a/leased 3 900", "/a/first 4 0", "/a/second 6 0");
    assertThat(run("copy", store(), kine()).out())
        .contains("above revision 9", "former rows are in the table kine_kept_");
  }

  @Test
  void clusterMovesFromKineIntoARunningStore() throws Exception {
    try (Tenants store = new Tenants(directory)) {
      store.put("/registry/pods/x", "1");
      store.put("/registry/events/x", "2", store.client().grant(900));
    }
    assertThat(run("copy", store(), kine()).status()).isZero();

    try (Tenants store = new Tenants(directory)) {
      Output moved =
          run(
              "sync",
              "/b/",
              "--from=" + kine(),
              "--from-prefix=/registry/",
              "--write",
              "--observe=0s",
              "--endpoints=" + store.url());

      assertThat(moved.status()).as(moved.err()).isZero();
      assertThat(store.values("/b/")).isEqualTo(Map.of("pods/x", "1", "events/x", "2"));
      assertThat(store.leaseSeconds("/b/events/x")).isEqualTo(900);
    }
  }

  @Test
  void fileOfAStoreAndKeyThatIsNotTextAreRefused() throws Exception {
    try (Tenants store = new Tenants(directory)) {
      store.put("/a/\0", "1");
    }

    assertThat(run("copy", store(), "kine:" + store()).err()).contains("is a Rowan store");
    assertThat(run("copy", store(), kine()).err()).contains("can't store /a/\\000");
    assertThat(new Endpoint.Sqlite(directory.resolve("state.db")).findKine()).isNull();
  }
}
