# Clusters encrypt Secrets. Here another kind stands in, because Helm and the test read those.
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [poddisruptionbudgets.policy]
  providers:
  - aesgcm: {keys: [{name: test, secret: b25seSBmb3IgdGVzdHMhIQ==}]}
