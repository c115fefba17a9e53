# Three members with client and peer certificates issued by cert-manager.
mode: quorum
replicas: 3
quorum:
  initialClusterToken: one
  persistence:
    size: 20Gi
    storageClassName: fast
    annotations:
      example.com/backup: "no"
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Delete
tls:
  client:
    source: certManager
    allowedHostname: client.rowan.chart.svc.cluster.local
    certManager:
      issuerRef:
        name: clients
        kind: ClusterIssuer
      dnsNames:
        - etcd.example.com
  peer:
    source: certManager
    certManager:
      issuerRef:
        name: members
networkPolicy:
  enabled: true
serviceMonitor:
  enabled: true
prometheusRule:
  enabled: true
dashboard:
  enabled: true
updateStrategy:
  type: RollingUpdate
