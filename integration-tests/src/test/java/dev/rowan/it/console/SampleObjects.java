package dev.rowan.it.console;

import com.google.protobuf.ByteString;
import dev.rowan.it.Client;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;

/**
 * Writes test data for the console to show: objects in the form that kube-apiserver stores, and
 * plain keys.
 */
record SampleObjects(Client client) {
  static final String WEB = "/registry/deployments/shop/web";
  static final String TOKEN = "/registry/secrets/shop/token";

  /**
   * Creates two namespaces. One of them contains a Secret and a Deployment with three revisions.
   */
  void fill() {
    for (String namespace : new String[] {"shop", "other"}) {
      put(
          "/registry/namespaces/" + namespace,
          """
          {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "%s"}}\
          """
              .formatted(namespace));
      put(
          "/registry/configmaps/" + namespace + "/settings",
          """
          {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings",
           "namespace": "%s"}, "data": {"colour": "red"}}\
          """
              .formatted(namespace));
    }
    for (int replicas = 1; replicas <= 3; replicas++) {
      put(
          WEB,
          """
          {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web",
           "namespace": "shop"}, "spec": {"paused": false, "replicas": %d}}\
          """
              .formatted(replicas));
    }
    put(
        TOKEN,
        """
        {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "token",
         "namespace": "shop"}, "data": {"password": "b3BlbiBzZXNhbWU="}}\
        """);
  }

  /** Puts a key, and returns the revision of the write. */
  long put(String key, String value) {
    PutRequest request = Requests.put(key, value).build();
    return client.kv().put(request).getHeader().getRevision();
  }

  void delete(String key) {
    var _ =
        client
            .kv()
            .deleteRange(
                DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }
}
