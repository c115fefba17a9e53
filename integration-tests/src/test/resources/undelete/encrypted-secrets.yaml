apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - aesgcm: {keys: [{name: test, secret: b25seSBmb3IgdGVzdHMhIQ==}]}
