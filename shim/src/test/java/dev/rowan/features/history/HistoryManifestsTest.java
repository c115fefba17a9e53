package dev.rowan.features.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.Pools;
import dev.rowan.base.memory.Reservation;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryManifestsTest {
  private static final String KEY = "/registry/configmaps/shop/a";

  @TempDir Path directory;
  private SmallStore store;
  private HistoryStore historyStore;

  @BeforeEach
  void open() throws Exception {
    store = SmallStore.withHistory(directory);
    historyStore =
        new HistoryStore(
            store.log,
            store.state.index(),
            store.state.values(),
            null,
            MemoryPool.ofProcess(),
            Clock.SYSTEM);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private static String object(String kind, String metadata, String value) {
    return "{\"apiVersion\":\"v1\",\"kind\":\"%s\",\"metadata\":{%s},\"data\":{\"k\":\"%s\"}}"
        .formatted(kind, metadata, value);
  }

  private static String configMap(String value) {
    return object("ConfigMap", "\"name\":\"a\",\"namespace\":\"shop\",\"uid\":\"u1\"", value);
  }

  /** Returns a request for the test key's deleted objects, regardless of when they were deleted. */
  private static HistoryManifestsRequest deleted() {
    return HistoryManifestsRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(KEY))
        .setDeletedSince(Moment.getDefaultInstance())
        .build();
  }

  /** Splits a manifest file into its documents and comments. */
  static List<String> documents(ManifestFile file) {
    StringBuilder yaml = new StringBuilder();
    while (!file.isComplete()) {
      yaml.append(file.nextPart().getYaml());
    }
    return yaml.isEmpty() ? List.of() : List.of(yaml.toString().split("(?m)^---\n", -1));
  }

  private static List<String> read(HistoryManifests manifests) throws Exception {
    boolean more;
    do {
      more = manifests.readPage();
    } while (more);
    return documents(manifests.file());
  }

  @Test
  void requestWithoutStartTimeRestoresLastDeletedState() throws Exception {
    store.put(KEY, configMap("first"));
    store.delete(KEY);
    store.put(KEY, configMap("last"));
    store.delete(KEY);

    assertThat(documents(historyStore.manifests(deleted())))
        .singleElement()
        .satisfies(yaml -> assertThat(yaml).contains("k: last"));
  }

  @Test
  void secretStoredAsYamlIsRestoredWithDataHidden() throws Exception {
    store.put(
        KEY, "apiVersion: v1\ndata:\n  a: c3Vy\nkind: Secret\nmetadata:\n  name: a\n  uid: u\n");
    store.delete(KEY);

    assertThat(documents(historyStore.manifests(deleted())))
        .singleElement()
        .asString()
        .endsWith("data:\n  a: (hidden)\nkind: Secret\nmetadata:\n  name: a\n");
  }

  /**
   * The document can't be split at a line break, because it contains one very long line. Every
   * character in that line is a surrogate pair.
   */
  @Test
  void longDocumentReservesMemoryAndIsSentInParts() throws Exception {
    store.put(KEY, configMap("😀".repeat(600_000)));
    store.delete(KEY);
    Reservation memory = MemoryPool.ofProcess().reservation(Account.DOCUMENTS);
    HistoryManifests manifests = new HistoryManifests(historyStore, deleted(), _ -> true, memory);
    String document = read(manifests).getFirst();
    int objectsKib = (int) (memory.bytes() >> 10);

    ManifestFile file = manifests.file();
    ByteString sent = file.nextPart().getYamlBytes();
    assertThat((int) (memory.bytes() >> 10)).isGreaterThan(objectsKib + 2000);
    while (!file.isComplete()) {
      ByteString part = file.nextPart().getYamlBytes();
      assertThat(part.size()).isLessThan(1 << 20);
      sent = sent.concat(part);
    }
    manifests.close();

    assertThat(sent.toStringUtf8().equals(document)).isTrue();
    assertThat(memory.bytes()).isZero();
  }

  @Test
  void cborObjectIsOmittedAndReportedInComment() throws Exception {
    try (RevisionLog log = Endpoint.parse("", directory.resolve("cbor")).open(true)) {
      Batches batches = new Batches(log.head());
      log.append(
          batches.next(batches.put(ByteString.copyFromUtf8(KEY), ByteString.fromHex("d9d9f7a0"))));

      assertThat(
              documents(
                  HistoryStore.of(log)
                      .manifests(deleted().toBuilder().clearDeletedSince().build())))
          .containsExactly(
              "# Left out, because it is in CBOR, which Rowan can't decode: " + KEY + "\n");
    }
  }

  @Test
  void recreatedObjectIsOmitted() throws Exception {
    store.put(KEY, configMap("first"));
    store.delete(KEY);
    store.put(KEY, configMap("first"));

    assertThat(documents(historyStore.manifests(deleted()))).isEmpty();
  }

  @Test
  void deletionAfterRequestedRevisionIsIgnored() throws Exception {
    store.put(KEY, configMap("first"));
    store.delete(KEY);
    long deletion = store.view().revision();
    store.put(KEY, configMap("last"));
    store.delete(KEY);
    HistoryManifestsRequest.Builder request = deleted().toBuilder();

    assertThat(documents(historyStore.manifests(request.setAt(revision(deletion)).build())))
        .singleElement()
        .satisfies(yaml -> assertThat(yaml).contains("k: first"));
    assertThat(documents(historyStore.manifests(request.setAt(revision(deletion - 1)).build())))
        .isEmpty();
  }

  private static Moment revision(long revision) {
    return Moment.newBuilder().setRevision(revision).build();
  }

  /** The Deployment has been recreated, and will create its own pods. */
  @Test
  void dependentsOfRecreatedControllerAreOmitted() throws Exception {
    String deployment = "/registry/deployments/shop/web";
    String replicaSet = "/registry/replicasets/shop/web-1";
    String pod = "/registry/pods/shop/web-1-a";
    String ofDeployment = controlled(named("web-1", "r1"), "Deployment", named("web", "d1"));
    String ofSet = controlled(named("web-1-a", "p1"), "ReplicaSet", named("web-1", "r1"));
    store.put(deployment, object("Deployment", named("web", "d1"), ""));
    store.put(replicaSet, object("ReplicaSet", ofDeployment, ""));
    store.put(pod, object("Pod", ofSet, ""));
    List.of(pod, replicaSet, deployment).forEach(store::delete);
    HistoryManifestsRequest deleted =
        deleted().toBuilder()
            .setKey(ByteString.copyFromUtf8("/registry/"))
            .setRangeEnd(ByteString.copyFromUtf8("/registry0"))
            .build();

    store.put(deployment, object("Deployment", named("web", "d2"), ""));
    assertThat(documents(historyStore.manifests(deleted))).isEmpty();

    store.put(replicaSet, object("ReplicaSet", named("web-1", "r2"), ""));
    assertThat(documents(historyStore.manifests(deleted))).isEmpty();
  }

  private static String named(String name, String uid) {
    return "\"name\":\"%s\",\"namespace\":\"shop\",\"uid\":\"%s\"".formatted(name, uid);
  }

  private static String controlled(String metadata, String kind, String controller) {
    return metadata
        + ",\"ownerReferences\":[{\"controller\":true,\"kind\":\"%s\",%s}]"
            .formatted(kind, controller);
  }

  @Test
  void ownerReferenceIsKeptOnlyIfCallerMayReadOwner() throws Exception {
    String owner = "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"name\":\"o\",\"uid\":\"u2\"}";
    String owned =
        "\"name\":\"a\",\"namespace\":\"shop\",\"ownerReferences\":[%s]".formatted(owner);
    store.put(
        "/registry/secrets/shop/o",
        object("Secret", "\"name\":\"o\",\"namespace\":\"shop\",\"uid\":\"u2\"", ""));
    store.put(KEY, object("ConfigMap", owned, "v"));
    store.delete(KEY);

    assertThat(read(historyStore.manifests(deleted(), _ -> true)))
        .singleElement()
        .satisfies(yaml -> assertThat(yaml).contains("uid: u2"));
    assertThat(read(historyStore.manifests(deleted(), _ -> false)))
        .singleElement()
        .satisfies(yaml -> assertThat(yaml).doesNotContain("ownerReferences"));
  }

  @Test
  void pointInTimeManifestKeepsReferenceToExistingOwner() throws Exception {
    String pod = "/registry/pods/shop/web-1-a";
    String metadata = controlled(named("web-1-a", "p1"), "ReplicaSet", named("web-1", "r1"));
    store.put("/registry/replicasets/shop/web-1", object("ReplicaSet", named("web-1", "r1"), ""));
    store.put(pod, object("Pod", metadata, ""));
    HistoryManifestsRequest now =
        HistoryManifestsRequest.newBuilder().setKey(ByteString.copyFromUtf8(pod)).build();

    assertThat(documents(historyStore.manifests(now)))
        .singleElement()
        .satisfies(yaml -> assertThat(yaml).contains("uid: r1"));
  }

  @Test
  void valuesOfOmittedObjectsUseNoMemory() throws Exception {
    String value = "x".repeat(8 << 10);
    String pods = "/registry/pods/shop/";
    store.put(pods, object("ReplicaSet", named("web-1", "r1"), ""));
    for (int i = 0; i < 4; i++) {
      String pod = controlled(named("web-1-" + i, "p" + i), "ReplicaSet", named("web-1", "r1"));
      store.put(pods + i, object("Pod", pod, value));
      store.put(pods + "event" + i, object("Event", named("e" + i, "e" + i), value));
    }
    HistoryManifestsRequest all =
        HistoryManifestsRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(pods))
            .setRangeEnd(KeyRange.endOf(ByteString.copyFromUtf8(pods)))
            .build();

    assertThat(
            read(
                new HistoryManifests(
                    historyStore,
                    all,
                    _ -> true,
                    Pools.leaving(Account.DOCUMENTS, 8 << 10).reservation(Account.DOCUMENTS))))
        .singleElement()
        .satisfies(yaml -> assertThat(yaml).contains("kind: ReplicaSet"));
  }

  @Test
  void objectIsRestoredIfItsControllerIsMissing() throws Exception {
    String pod = controlled(named("a", "p1"), "ReplicaSet", named("web-1", "r1"));
    store.put(KEY, object("Pod", pod, "kept"));
    store.delete(KEY);

    assertThat(documents(historyStore.manifests(deleted())))
        .singleElement()
        .satisfies(yaml -> assertThat(yaml).contains("k: kept"));
  }

  @Test
  void concurrentRequestsShareOneMemoryLimit() throws Exception {
    store.put(KEY, configMap("x".repeat(2 << 10)));
    store.delete(KEY);
    MemoryPool pool = Pools.leaving(Account.DOCUMENTS, 7 << 10);
    HistoryManifests first =
        new HistoryManifests(
            historyStore, deleted(), _ -> true, pool.reservation(Account.DOCUMENTS));
    assertThat(read(first)).hasSize(1);

    assertThatThrownBy(() ->
            read(
                new HistoryManifests(
                    historyStore, deleted(), _ -> true, pool.reservation(Account.DOCUMENTS))))
        .hasMessageContaining("not enough memory for more manifests");
    first.close();
    assertThat(
            read(
                new HistoryManifests(
                    historyStore, deleted(), _ -> true, pool.reservation(Account.DOCUMENTS))))
        .hasSize(1);
  }
}
