# How Rowan stores its data:
#   database  in PostgreSQL, MariaDB or MySQL. A Deployment of equal instances
#   quorum    on a volume for each member, without a database. A StatefulSet
# Don't change this for a release that has data: the data doesn't move along.
mode: database

# Number of instances or members. Use an odd number of members: three survive the loss of one, five
# the loss of two. Four survive the loss of one, the same as three.
replicas: 3

# The image isn't published. Build it, push it to your registry, and name it here.
image:
  repository: rowan
  # Empty: the chart's appVersion.
  tag: ""
  # sha256:... Replaces the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
# Rowan's program in the image.
command:
  - /bin/rowan

nameOverride: ""
fullnameOverride: ""

# Domain of the Kubernetes cluster, as in rowan.default.svc.cluster.local.
clusterDomain: cluster.local

# Address on which the pods listen. Use "[::]" in a cluster that has only IPv6.
listenAddress: 0.0.0.0

# URLs that member lists give to clients. $(POD_NAME) and $(POD_IP) are replaced. Empty:
#   quorum              the member's DNS name
#   database            the pod's IP address
#   database with TLS   the Service's DNS name, because the certificate is valid for it
advertiseClientUrls: ""

# For mode database.
database:
  # Your Secret with the database's URL, for example
  # postgres://rowan:secret@db.example.com:5432/rowan?sslmode=verify-full
  secretName: ""
  secretKey: dsn

# For mode quorum.
quorum:
  # new for the first start. Set it to existing once the quorum serves, so that members without data
  # join it. Members with data, also restored ones, ignore it. The README has the steps.
  initialClusterState: new
  # Distinguishes quorums whose members have the same URLs. Empty: namespace and release name. Change
  # it only to restore a snapshot.
  initialClusterToken: ""
  persistence:
    size: 8Gi
    # Empty: the cluster's default class.
    storageClassName: ""
    accessModes:
      - ReadWriteOnce
    annotations: {}
  # The StatefulSet's field of the same name: whether to delete volumes when the release is
  # uninstalled (whenDeleted) or scaled down (whenScaled). Empty: they are kept.
  persistentVolumeClaimRetentionPolicy: {}

tls:
  # For clients, on port 2379.
  client:
    # none         no TLS
    # secret       your Secret with tls.crt and tls.key
    # certManager  a certificate from cert-manager
    source: none
    secretName: ""
    # Require client certificates from a CA in ca.crt. Probes and metrics need none, because they use
    # another port.
    clientCertAuth: false
    # Secret whose ca.crt has the CAs of client certificates. Empty: the server certificate's Secret.
    caSecretName: ""
    certManager:
      issuerRef:
        name: ""
        kind: Issuer
        group: cert-manager.io
      # More DNS names for the certificate, besides the Services' names.
      dnsNames: []
      duration: 2160h
      renewBefore: 720h
  # Between the members of a quorum. Decide before there is data: the members store each other's
  # URLs, which begin with http or https.
  peer:
    # none         no TLS
    # auto         each member creates its own certificate. This encrypts, but anyone can join
    # secret       your Secret with tls.crt, tls.key and ca.crt, the same for all members
    # certManager  a certificate from cert-manager. The issuer must fill in ca.crt
    # With secret and certManager, anyone with a certificate from a CA in ca.crt can join as a member.
    # Use that CA for nothing else, or set allowedCommonName.
    source: none
    secretName: ""
    # Common name that members' certificates must have. Empty: any.
    allowedCommonName: ""
    certManager:
      issuerRef:
        name: ""
        kind: Issuer
        group: cert-manager.io
      dnsNames: []
      duration: 2160h
      renewBefore: 720h

# Continuous backup; see docs/backup.md.
backup:
  # s3://bucket/prefix, or file:///directory on a volume that all pods share. Empty: no backup.
  url: ""
  interval: 10s
  retention: 7d
  # For mode database: restore an empty database from the archive before serving.
  restoreIfEmpty: false
  # Your Secret with variables such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION. With
  # an IAM role in serviceAccount.annotations, leave it empty.
  credentialsSecretName: ""
  # Your Secret whose entry backup.key encrypts the archive.
  keySecretName: ""
  s3:
    # Empty: AWS.
    endpoint: ""
    pathStyle: false
    # Your Secret whose ca.crt verifies the endpoint.
    caSecretName: ""
    # For SSE-KMS.
    kmsKeyId: ""

# The Service for clients.
service:
  type: ClusterIP
  port: 2379
  # For types NodePort and LoadBalancer. null: Kubernetes chooses one.
  nodePort: null
  annotations: {}

# More flags, as `rowan --help` lists them. They override the chart's.
extraArgs: []
#  - --auto-compaction-retention=1h
#  - --history-retention=24h
#  - --quota-backend-bytes=2GiB
#  - --quota-policy=fair # recommended for Kubernetes; a volume then needs three times the quota
extraEnv: []
#  - name: ETCD_LOG_LEVEL
#    value: debug
# For files that flags or the database's URL refer to, such as CA certificates.
extraVolumes: []
extraVolumeMounts: []

# The heap is half of the container's memory. docs/choose.md has a formula for the size.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi

# Volume for temporary files. In mode database, a snapshot needs as much room as the store, and
# the drill of a backup up to eight times as much.
tmp:
  # Empty: no limit.
  sizeLimit: ""

# Startup and liveness probes check that the process runs (/livez). It answers from its first second,
# so Kubernetes doesn't restart a pod that waits for its database or loads the store. Readiness probes
# check that it serves (/readyz).
probes:
  startup:
    periodSeconds: 2
    timeoutSeconds: 5
    failureThreshold: 1800
  liveness:
    periodSeconds: 10
    timeoutSeconds: 5
    failureThreshold: 6
  readiness:
    periodSeconds: 5
    timeoutSeconds: 5
    failureThreshold: 3

# A stopping pod first hands over its leadership, if it leads a quorum. Then running calls get seven
# seconds.
terminationGracePeriodSeconds: 30

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop:
      - ALL

serviceAccount:
  create: true
  # Empty: the release's name, or "default" if create is false.
  name: ""
  annotations: {}

podDisruptionBudget:
  enabled: true
  # For mode database. In mode quorum it is always 1.
  maxUnavailable: 1

networkPolicy:
  enabled: false
  # Who may connect to the clients' port and to the metrics, in the form of a NetworkPolicy's `from`.
  # Empty: all pods of the namespace. Only members may connect to port 2380. Outgoing connections
  # aren't restricted.
  clients: []
  metrics: []

# Spreads the pods over nodes and zones if possible. Without a labelSelector, the chart adds the
# release's.
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# For the Deployment or StatefulSet. Empty: Kubernetes' default.
updateStrategy: {}

commonLabels: {}
podLabels: {}
podAnnotations: {}

# Scrapes all pods. Needs the Prometheus operator.
serviceMonitor:
  enabled: false
  labels: {}
  interval: 30s
  scrapeTimeout: 10s
  # etcd's dashboards and alerts need a job whose name contains etcd:
  # [{ targetLabel: job, replacement: rowan-etcd }]
  relabelings: []
  metricRelabelings: []

# The alerts of files/rules.yaml. Needs the Prometheus operator.
prometheusRule:
  enabled: false
  labels: {}

# The Grafana dashboard of files/dashboard.json, in a ConfigMap that Grafana's sidecar finds by its
# label.
dashboard:
  enabled: false
  labels:
    grafana_dashboard: "1"
  annotations: {}
