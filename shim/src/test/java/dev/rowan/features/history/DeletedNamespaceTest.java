package dev.rowan.features.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.rowanpb.Explanation;
import dev.rowan.proto.rowanpb.HistoryActivityRequest;
import dev.rowan.proto.rowanpb.HistoryActivityResponse;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.KeyFilter;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Clock;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests manifests and explanations for a namespace that Kubernetes has deleted, after the store has
 * been compacted.
 */
class DeletedNamespaceTest {
  private static final String NAMESPACE = "/registry/namespaces/shop";
  private static final String REVOKED = "/registry/rolebindings/shop/revoked";
  private static final String WIDGET = "/registry/example.com/widgets/shop/a";
  private static final String SECRET = "/registry/secrets/shop/a";
  private static final String MARKED = ",\"deletionTimestamp\":\"2026-12-18T03:10:00Z\"";
  private static final String OWNED =
      ",\"ownerReferences\":[{\"apiVersion\":\"example.com/v1\",\"kind\":\"Widget\",\"name\":\"a\","
          + "\"uid\":\"old\",\"controller\":true}]";

  @TempDir Path directory;
  private SmallStore store;
  private HistoryStore history;

  /** The last revision before the namespace's deletion. */
  private long before;

  @BeforeEach
  void createAndDeleteNamespace() throws Exception {
    store =
        SmallStore.withHistory(directory, List.of(ByteString.copyFromUtf8("/registry/leases/")));
    history =
        new HistoryStore(
            store.log,
            store.state.index(),
            store.state.values(),
            null,
            MemoryPool.ofProcess(),
            Clock.SYSTEM);
    put(NAMESPACE, "v1", "Namespace", "", "");
    put(REVOKED, "rbac.authorization.k8s.io/v1", "RoleBinding", "", "");
    put(WIDGET, "example.com/v1", "Widget", ",\"uid\":\"old\"", "running");
    put(SECRET, "v1", "Secret", OWNED + managedBy("helm"), "");
    store.delete(REVOKED);
    before = store.view().revision();
    put(NAMESPACE, "v1", "Namespace", MARKED, "");
    store.delete(SECRET);
    put(WIDGET, "example.com/v1", "Widget", ",\"uid\":\"old\"" + MARKED, "torn down");
    store.delete(WIDGET);
    put(NAMESPACE, "v1", "Namespace", MARKED, "empty");
    store.delete(NAMESPACE);
    store.put("/other", "");
    store.compact(store.view().revision());
    store.prune(1000);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void put(String key, String version, String kind, String metadata, String state) {
    String namespace = kind.equals("Namespace") ? "" : ",\"namespace\":\"shop\"";
    store.put(
        key,
        "{\"apiVersion\":\"%s\",\"kind\":\"%s\",\"metadata\":{\"name\":\"%s\"%s},\"type\":\"%s\"}"
            .formatted(
                version,
                kind,
                key.substring(key.lastIndexOf('/') + 1),
                namespace + metadata,
                state));
  }

  private static String managedBy(String manager) {
    return ",\"managedFields\":[{\"manager\":\"%s\",\"operation\":\"Apply\",\"fieldsV1\":{\"f:type\":{}}}]"
        .formatted(manager);
  }

  private static Moment revision(long revision) {
    return Moment.newBuilder().setRevision(revision).build();
  }

  private static HistoryManifestsRequest.Builder request() {
    return HistoryManifestsRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("/registry/"))
        .setRangeEnd(ByteString.copyFromUtf8("/registry0"))
        .setFilter(KeyFilter.newBuilder().setNamespace("shop"))
        .setShowSecrets(true)
        .setDeletedSince(Moment.getDefaultInstance());
  }

  private String file(HistoryManifestsRequest.Builder request) throws LogException {
    return String.join("---\n", HistoryManifestsTest.documents(history.manifests(request.build())));
  }

  @Test
  void objectsAreRestoredAsOfStartOfNamespaceDeletion() throws Exception {
    assertThat(file(request()))
        .containsSubsequence("kind: Namespace", "kind: Secret", "kind: Widget", "type: running")
        .doesNotContain("kind: RoleBinding", "torn down", "empty", "ownerReferences")
        .contains("(--until " + before + " restores it): RoleBinding shop/revoked");
  }

  @Test
  void objectDeletedBeforeNamespaceIsRestoredOnRequest() throws Exception {
    assertThat(file(request().setAt(revision(before))))
        .contains("kind: RoleBinding")
        .doesNotContain("Secret");
    assertThat(file(request().setKey(ByteString.copyFromUtf8(REVOKED)).clearRangeEnd()))
        .contains("kind: RoleBinding");
  }

  @Test
  void allObjectsAreRestoredIfStartTimeIsDuringNamespaceDeletion() throws Exception {
    assertThat(file(request().setDeletedSince(revision(before + 5))))
        .contains("kind: Secret", "type: running");
  }

  @Test
  void excludedPrefixesAreReportedInManifests() throws Exception {
    assertThat(history.manifests(request().build()).nextPart().getEntriesList())
        .filteredOn(entry -> entry.getReason().contains("--history-exclude"))
        .extracting(entry -> entry.getKey().toStringUtf8())
        .containsExactly("/registry/leases/");
  }

  @Test
  void objectsCanBeOmittedByKey() throws Exception {
    assertThat(file(request().addWithoutKeys(ByteString.copyFromUtf8(SECRET))))
        .doesNotContain("kind: Secret")
        .contains("you left it out: Secret shop/a");
  }

  @Test
  void repeatedRestoreUpdatesOwnerReferenceToRecreatedOwner() throws Exception {
    put(NAMESPACE, "v1", "Namespace", "", "");
    put(WIDGET, "example.com/v1", "Widget", ",\"uid\":\"new\"", "running");
    put(SECRET, "v1", "Secret", "", "edited since");
    assertThat(file(request()))
        .containsSubsequence("kind: Secret", "uid: new", "type: edited since")
        .doesNotContain("type: running");

    put(SECRET, "v1", "Secret", OWNED.replace("old", "new"), "edited since");
    assertThat(file(request())).doesNotContain("apiVersion");
  }

  @Test
  void recreatedObjectIsReportedOnlyIfItDiffers() throws Exception {
    put(WIDGET, "example.com/v1", "Widget", ",\"uid\":\"new\"", "running");
    put(SECRET, "v1", "Secret", "", "another");

    assertThat(file(request()))
        .contains("shows both): Secret shop/a")
        .doesNotContain("Widget shop/a");
  }

  @Test
  void originalFieldManagerIsRestoredOnRequestIfItChanged() throws Exception {
    put(SECRET, "v1", "Secret", managedBy("kubectl"), "");
    assertThat(file(request().setOwnership(true)))
        .contains("manager: helm", "resourceVersion: \"" + store.view().revision() + "\"")
        .doesNotContain("manager: kubectl", "kind: Namespace");

    put(SECRET, "v1", "Secret", managedBy("helm"), "");
    assertThat(file(request().setOwnership(true))).isEmpty();
  }

  @Test
  void historyReportsWhetherObjectWasDeletedWithItsNamespace() throws Exception {
    put(SECRET, "v1", "Secret", "", "");
    HistoryChangesRequest deletions =
        HistoryChangesRequest.newBuilder()
            .setKey(KeyRange.NO_END)
            .setRangeEnd(KeyRange.NO_END)
            .setDeletionsOnly(true)
            .setExplain(true)
            .build();

    assertThat(history.changes(deletions).getRowsList())
        .extracting(HistoryRow::getExplanation)
        .extracting(Explanation::getBeforeNamespaceDeletion, Explanation::getExistsNow)
        .containsExactly(
            tuple(before, false), tuple(before, false), tuple(before, true), tuple(0L, false));
    assertThat(history.changes(deletions, _ -> false).getRowsList())
        .allMatch(row -> row.getExplanation().getBeforeNamespaceDeletion() == 0);
  }

  @Test
  void changeIsDiffedAgainstPreviousValueFromHistory() throws Exception {
    HistoryChangesRequest changes =
        HistoryChangesRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(WIDGET))
            .setExplain(true)
            .build();

    assertThat(history.changes(changes).getRows(1).getExplanation().getDifferencesList())
        .anyMatch(difference -> difference.getText().equals("running → torn down"));
  }

  @Test
  void activityReportCoversFirstThroughLastWrite() throws Exception {
    HistoryActivityResponse.Builder activity =
        history.activity(HistoryActivityRequest.getDefaultInstance());

    assertThat(activity.getMomentsList())
        .extracting(Moment::getRevision)
        .isSorted()
        .startsWith(2L)
        .endsWith(store.view().revision());
    assertThat(activity.getBytes()).isPositive();
  }
}
