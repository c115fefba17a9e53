package dev.rowan.features.history.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class NamespaceTerminationTest {
  @Test
  void volumeIsSetToRetainBeforePodIsForceDeleted() {
    NamespaceTermination termination = new NamespaceTermination();
    termination.add(
        """
        apiVersion: v1
        kind: Pod
        metadata: {name: db, namespace: shop, deletionTimestamp: "2026-12-28T09:00:00Z"}
        """);
    termination.add(
        """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata:
          name: data
          namespace: shop
          deletionTimestamp: "2026-12-28T09:00:00Z"
          finalizers: [kubernetes.io/pvc-protection]
        spec: {volumeName: disk}
        """);

    assertThat(termination.commands())
        .satisfiesExactly(
            first -> assertThat(first).contains("patch pv/disk", "Retain"),
            second -> assertThat(second).contains("delete pod/db --force"));
  }
}
