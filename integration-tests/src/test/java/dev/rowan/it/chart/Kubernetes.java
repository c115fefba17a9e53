package dev.rowan.it.chart;

import dev.rowan.it.clients.KubeApiserver;
import dev.rowan.it.clients.KubernetesApi;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.util.Map;

/** Validates rendered objects against a kube-apiserver. */
final class Kubernetes implements AutoCloseable {
  /** The API path template for each built-in kind that the chart renders. */
  private static final Map<String, String> PATHS =
      Map.of(
          "v1 Service", "/api/v1/namespaces/%s/services/%s",
          "v1 ServiceAccount", "/api/v1/namespaces/%s/serviceaccounts/%s",
          "v1 Secret", "/api/v1/namespaces/%s/secrets/%s",
          "v1 ConfigMap", "/api/v1/namespaces/%s/configmaps/%s",
          "apps/v1 Deployment", "/apis/apps/v1/namespaces/%s/deployments/%s",
          "apps/v1 StatefulSet", "/apis/apps/v1/namespaces/%s/statefulsets/%s",
          "policy/v1 PodDisruptionBudget", "/apis/policy/v1/namespaces/%s/poddisruptionbudgets/%s",
          "networking.k8s.io/v1 NetworkPolicy",
              "/apis/networking.k8s.io/v1/namespaces/%s/networkpolicies/%s");

  private final KubernetesApi api;

  private Kubernetes(KubernetesApi api) {
    this.api = api;
  }

  /** Connects to the API server and waits until it is ready. */
  static Kubernetes connect(KubeApiserver apiserver) throws IOException, GeneralSecurityException {
    return new Kubernetes(KubernetesApi.connect(apiserver));
  }

  /**
   * Returns whether a bare kube-apiserver knows the object's kind. Returns false for custom
   * resources.
   */
  static boolean knows(Rendered object) {
    return PATHS.containsKey(type(object));
  }

  private static String type(Rendered object) {
    return object.apiVersion() + " " + object.kind();
  }

  /** Applies an object as a dry run, so that the result is returned but nothing is stored. */
  HttpResponse<String> dryRun(Rendered object) throws IOException, InterruptedException {
    String path = PATHS.getOrDefault(type(object), "");
    String namespace = object.text("metadata", "namespace");
    return api.apply(
        path.formatted(namespace, object.name())
            + "?dryRun=All&fieldManager=chart&fieldValidation=Strict",
        object.text());
  }

  /**
   * Creates a namespace in which violations of the restricted Pod Security Standard produce
   * warnings.
   */
  HttpResponse<String> createRestrictedNamespace(String name)
      throws IOException, InterruptedException {
    return api.apply(
        "/api/v1/namespaces/" + name + "?fieldManager=chart",
        """
        apiVersion: v1
        kind: Namespace
        metadata:
          name: %s
          labels:
            pod-security.kubernetes.io/warn: restricted
        """
            .formatted(name));
  }

  @Override
  public void close() {
    api.close();
  }
}
