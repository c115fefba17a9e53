# A single member with self-generated certificates, as a starting point for scaling up.
mode: quorum
replicas: 1
tls:
  peer:
    source: auto
quorum:
  initialClusterToken: one
podDisruptionBudget:
  enabled: false
serviceAccount:
  create: false
resources: {}
topologySpreadConstraints: []
allowUnauthenticated: true
