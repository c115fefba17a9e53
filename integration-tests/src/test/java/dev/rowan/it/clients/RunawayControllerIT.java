package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a real control plane whose store is flooded with custom resources that have finalizers. */
@Suite.Clients
final class RunawayControllerIT {
  private static final String DEFINITION =
      """
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: {name: reports.example.com}
      spec:
        group: example.com
        scope: Namespaced
        names: {plural: reports, kind: Report}
        versions:
          - name: v1
            served: true
            storage: true
            schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
      """;

  private static final String REPORT =
      """
      {"apiVersion": "example.com/v1", "kind": "Report", "spec": "%s",
       "metadata": {"generateName": "scan-", "finalizers": ["example.com/a", "example.com/b"]}}
      """
          .formatted("x".repeat(500_000));

  @TempDir Path directory;

  @Test
  void clusterSurvivesFloodOfObjectsAndCanDeleteTheirNamespace() throws IOException {
    Path definition = Files.writeString(directory.resolve("definition.yaml"), DEFINITION);
    Path report = Files.writeString(directory.resolve("report.json"), REPORT);
    Path flood = Files.writeString(directory.resolve("flood.json"), REPORT.repeat(100));
    try (Server store = Rowan.overSqlite("--quota-policy=fair", "--quota-backend-bytes=48MiB");
        Cluster cluster = new Cluster(store)) {
      cluster.start();
      cluster.run("kubectl create -f " + definition + " && kubectl create namespace team-a");
      cluster.run("kubectl wait --for=condition=Established crd/reports.example.com");

      String refusals = cluster.attempt("kubectl create -n team-a -f " + flood).err();

      assertThat(refusals)
          .contains("database space exceeded: /registry/example.com/reports/team-a/ has filled");
      System.out.println(
          refusals.lines().count() + " times: " + refusals.lines().findFirst().orElseThrow());
      assertWorks(cluster, "flooded");
      cluster.run("kubectl create -n default -f " + report);

      cluster.run("kubectl delete namespace team-a --wait=false");
      cluster.run(
          "kubectl wait namespace/team-a --for=condition=NamespaceFinalizersRemaining --timeout=180s");
      assertWorks(cluster, "terminating");
      for (int finalizer = 0; finalizer < 2; finalizer++) {
        cluster.run(
            "kubectl patch -n team-a $(kubectl get -n team-a reports -o name) --type=json"
                + " -p '[{\"op\": \"remove\", \"path\": \"/metadata/finalizers/0\"}]'");
      }
      cluster.run("kubectl wait --for=delete namespace/team-a --timeout=180s");

      assertWorks(cluster, "deleted");
      Scrape metrics = Scrape.of(store.port());
      assertThat(metrics.value("rowan_quota_compactions_total")).isPositive();
      assertThat(metrics.value("rowan_quota_refusals_total"))
          .isEqualTo((double) refusals.lines().count());
      System.out.println("early compactions: " + metrics.value("rowan_quota_compactions_total"));
    }
  }

  /**
   * Asserts that the API server is ready, and that the controllers create the pods of a new
   * Deployment.
   */
  private static void assertWorks(Cluster cluster, String name) throws IOException {
    assertThat(cluster.run("kubectl get --raw /readyz")).isEqualTo("ok");
    cluster.run("kubectl create deployment " + name + " --image=nginx --replicas=3");
    cluster.run(
        "kubectl wait deployment/" + name + " --for=jsonpath={.status.replicas}=3 --timeout=120s");
    System.out.println(name + ": ready, and a new Deployment has its 3 pods");
  }
}
