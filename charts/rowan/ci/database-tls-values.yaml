# Instances that share one database, with TLS and client certificates, metrics, a network policy,
# and most of the optional pod settings.
mode: database
replicas: 2
image:
  repository: registry.example.com/rowan
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
imagePullSecrets:
  - name: registry
database:
  secretName: rowan-database
  secretKey: url
tls:
  client:
    source: secret
    secretName: rowan-server
    clientCertAuth: true
    caSecretName: rowan-clients
service:
  type: LoadBalancer
  port: 443
  annotations:
    example.com/internal: "true"
extraArgs:
  - --auto-compaction-retention=1h
  - --metrics=extensive
extraEnv:
  - name: ETCD_LOG_LEVEL
    value: warn
extraVolumes:
  - name: database-ca
    configMap:
      name: database-ca
extraVolumeMounts:
  - name: database-ca
    mountPath: /etc/rowan/database
    readOnly: true
tmp:
  sizeLimit: 4Gi
podDisruptionBudget:
  maxUnavailable: 50%
networkPolicy:
  enabled: true
  clients:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: kube-system
  metrics:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
serviceMonitor:
  enabled: true
  labels:
    release: prometheus
  relabelings:
    - sourceLabels: [__meta_kubernetes_pod_name]
      targetLabel: pod
prometheusRule:
  enabled: true
dashboard:
  enabled: true
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: DoNotSchedule
    labelSelector:
      matchLabels:
        app.kubernetes.io/instance: rowan
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            app.kubernetes.io/instance: rowan
nodeSelector:
  kubernetes.io/os: linux
tolerations:
  - key: dedicated
    operator: Equal
    value: rowan
    effect: NoSchedule
priorityClassName: system-cluster-critical
updateStrategy:
  type: RollingUpdate
  rollingUpdate:
    maxSurge: 0
    maxUnavailable: 1
commonLabels:
  team: storage
podLabels:
  tier: data
podAnnotations:
  example.com/backup: "no"
