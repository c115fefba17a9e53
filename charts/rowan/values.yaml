# How Rowan stores its data:
#   database  in PostgreSQL, MariaDB or MySQL. A Deployment of identical instances
#   quorum    on a volume for each member, without a database. A StatefulSet
#   file      in one SQLite file on a volume. A StatefulSet with one pod
# The mode of a release can't be changed.
mode: database

# Number of instances or members. Defaults to 3, or to 1 in file mode. Use an odd number of members:
# three tolerate the loss of one, and five the loss of two. Four tolerate the loss of only one.
replicas: null

# For a parent chart that declares this dependency with "condition: rowan.enabled".
enabled: true

global:
  # Replaces the registry in image.repository.
  imageRegistry: ""
  # Added to imagePullSecrets.
  imagePullSecrets: []

# The image isn't published. Build it, push it to your registry, and set its name here.
image:
  repository: rowan
  # Defaults to the chart's appVersion.
  tag: ""
  # An image digest (sha256:...). If set, it is used instead of the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
# Path of the Rowan executable in the image.
command:
  - /bin/rowan

nameOverride: ""
fullnameOverride: ""

# Domain of the Kubernetes cluster, as in rowan.default.svc.cluster.local.
clusterDomain: cluster.local

# Address on which the pods listen. Use "[::]" in an IPv6-only cluster.
listenAddress: 0.0.0.0

# Client URLs to advertise in the member list. $(POD_NAME) and $(POD_IP) are expanded. Defaults:
#   quorum              the member's DNS name
#   database            the pod's IP address
#   database with TLS   the Service's DNS name, because the certificate is valid for it
advertiseClientUrls: ""

# Settings for database mode.
database:
  # Name of an existing Secret that contains the database URL, for example
  # postgres://rowan:secret@db.example.com:5432/rowan?sslmode=verify-full
  secretName: ""
  secretKey: dsn

# Settings for quorum mode.
quorum:
  # What a member without data does. With auto, it joins the quorum if it has been added, and creates
  # one only if all other members are empty too. new and existing behave as in etcd.
  initialClusterState: auto
  # Distinguishes quorums whose members have the same URLs. Defaults to the namespace and the full
  # name, such as default-prod-rowan. Change it only when restoring a snapshot.
  initialClusterToken: ""
  persistence:
    # Defaults to the size of the existing volumes, or else to a size that fits the quota and the
    # history, which is 10Gi for the default quota.
    size: ""
    # Defaults to the cluster's default storage class.
    storageClassName: ""
    accessModes:
      - ReadWriteOnce
    annotations: {}
  # The StatefulSet's field of the same name: whether to delete volumes when the release is
  # uninstalled (whenDeleted) or scaled down (whenScaled). By default, volumes are retained. Avoid
  # whenScaled: Delete, because a restore scales to 0.
  persistentVolumeClaimRetentionPolicy: {}

# Settings for file mode, with the same meaning as for a quorum.
file:
  persistence:
    size: ""
    storageClassName: ""
    accessModes:
      - ReadWriteOnce
    annotations: {}

quota:
  # Size above which puts are refused, such as 4GiB. Defaults to 2GiB.
  bytes: ""
  # fair refuses only the client that fills the store. alarm refuses all puts, as etcd does. Defaults
  # to the policy of the running release, or else to fair.
  policy: ""

# Automatic compaction. Leave it off for kube-apiserver, which compacts the store itself.
compaction:
  # periodic or revision.
  mode: periodic
  # A duration such as 1h, or a number of revisions. If empty, all revisions are kept.
  retention: ""

# The history from which deleted keys can be restored; see docs/history.md.
history:
  # A duration such as 7d. If empty, nothing is kept after a compaction.
  retention: ""
  # Size above which the oldest history is deleted. Defaults to 2GiB.
  quota: ""

# Serves the console at /console/ on the client port; see docs/security.md.
console:
  enabled: false

# Mirrors a running etcd cluster until you run rowan switch; see docs/takeover.md. Not for quorum mode.
follow:
  urls: []
  # Existing Secret whose ca.crt verifies the source.
  caSecretName: ""
  # Existing Secret with the client certificate for the source, in tls.crt and tls.key.
  certSecretName: ""

# If either is set and authentication is off, Rowan gives the user root this password and turns
# authentication on. Change the password afterwards with etcdctl user passwd.
auth:
  rootPassword: ""
  # Existing Secret that contains the password.
  rootPasswordSecretName: ""
  rootPasswordSecretKey: root-password

# debug, info (the default), warn or error.
logLevel: ""

# Allows clients without a certificate or a password, and members without a certificate. Anyone who
# can connect can then read and write everything. A new release then has no TLS unless you set it.
allowUnauthenticated: false

tls:
  # TLS for client connections, on port 2379.
  client:
    # generated    a CA and certificates that the chart creates once. Helm must see the cluster. They
    #              outlive the release. To replace them, delete the Secrets rowan-generated-..., and
    #              upgrade with this source set explicitly
    # certManager  certificates from cert-manager
    # secret       an existing Secret with tls.crt and tls.key
    # none         no TLS
    # Defaults to generated for a new release. A running release without TLS stays so.
    source: ""
    secretName: ""
    # Require client certificates signed by a CA in ca.crt. Probes and metrics use a separate port,
    # so they don't need a certificate. Defaults to true with generated certificates or an
    # allowedHostname, and for a new release without a root password if Helm sees the cluster.
    # Otherwise it keeps the setting of the running release.
    clientCertAuth: null
    # A DNS name for which client certificates must be valid, or "*" for any. With certManager, it
    # defaults to client.NAME.NAMESPACE.svc.cluster.local, and the chart issues such a certificate.
    allowedHostname: ""
    # Secret whose ca.crt contains the CAs for client certificates. Defaults to the Secret of the
    # server certificate.
    caSecretName: ""
    certManager:
      issuerRef:
        name: ""
        kind: Issuer
        group: cert-manager.io
      # Additional DNS names for the certificate, besides those of the Services.
      dnsNames: []
      duration: 2160h
      renewBefore: 720h
  # TLS between the members of a quorum. Choose this before the quorum has data, because the members
  # store each other's URLs, including the http or https scheme.
  peer:
    # generated    as for clients, with a separate CA. The default for a new quorum
    # secret       an existing Secret with tls.crt, tls.key and ca.crt, shared by all members
    # certManager  a certificate from cert-manager. The issuer must provide ca.crt
    # auto         each member generates a certificate. Traffic is encrypted, but anyone can join
    # none         no TLS
    source: ""
    secretName: ""
    # Common name that members' certificates must have. If empty, they must instead be valid for
    # the members' DNS names.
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
  # s3://bucket/prefix, or file:///directory on a volume that all pods share. If empty, backups are
  # disabled. To discontinue a backup that has run, set it to "off", with the quotes.
  url: ""
  interval: 10s
  retention: 7d
  # Not for a quorum: if the store doesn't exist yet, restore it from the archive before serving. An
  # empty store that a pod has already created is kept, so set this from the start.
  restoreIfEmpty: false
  # Existing Secret with environment variables such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and
  # AWS_REGION. Leave it empty if you set an IAM role in serviceAccount.annotations.
  credentialsSecretName: ""
  # Existing Secret whose backup.key entry is used to encrypt the archive.
  keySecretName: ""
  s3:
    # Defaults to AWS.
    endpoint: ""
    pathStyle: false
    # Existing Secret whose ca.crt is used to verify the endpoint's certificate.
    caSecretName: ""
    # ID of the key for server-side encryption (SSE-KMS).
    kmsKeyId: ""

# For mode database: restores an archive before Rowan starts, but only into an empty database.
# Otherwise it does nothing. The credentials, the key and the S3 server are those under backup.
restore:
  # The archive to read. It must differ from backup.url, which needs a new prefix.
  url: ""
  # A time with its zone, such as 2026-12-18T03:10:00Z, or a revision. Defaults to the latest state.
  at: ""

# The Service for clients.
service:
  type: ClusterIP
  port: 2379
  # Applies to the NodePort and LoadBalancer types. If null, Kubernetes assigns a port.
  nodePort: null
  annotations: {}

# Additional flags, as listed by `rowan help flags`. They override the flags that the chart sets.
extraArgs: []
#  - --max-request-bytes=4MiB
extraEnv: []
#  - name: ROWAN_PROFILE
#    value: small
# Additional volumes for files that flags or the database URL refer to, such as CA certificates.
extraVolumes: []
extraVolumeMounts: []

# Additional containers, in the format of a pod's. The data volume is named "data".
initContainers: []
sidecars: []

# The heap gets half of the container's memory. See docs/choose.md for a sizing table.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi

# Volume for temporary files. In database mode, a snapshot needs as much space as the store, and a
# backup drill (a test restore) up to eight times as much.
tmp:
  # If empty, the size is unlimited.
  sizeLimit: ""

# Startup and liveness probes check that the process is running (/livez). That endpoint responds as
# soon as the process starts, so Kubernetes doesn't restart a pod that is waiting for its database
# or loading the store. Readiness probes check that the pod is serving requests (/readyz).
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

# A terminating pod first transfers leadership if it is the quorum's leader. In-flight requests then
# get seven seconds to finish.
terminationGracePeriodSeconds: 30

# To remove a value in a parent chart, set it to null in the release's values, because Helm ignores
# null in the parent's own values.yaml.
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
  # Defaults to the full name, such as prod-rowan, or to "default" if create is false.
  name: ""
  annotations: {}

podDisruptionBudget:
  enabled: true
  # Applies to database mode. In the other modes it is always 1.
  maxUnavailable: 1

networkPolicy:
  enabled: false
  # The sources that may connect to the client port and the metrics port, in the format of a
  # NetworkPolicy's `from`. Defaults to all pods in the namespace. Only members may connect to port
  # 2380. Outgoing connections aren't restricted.
  clients: []
  metrics: []

# Spreads the pods across nodes and zones if possible. If a constraint has no labelSelector, the
# chart adds one that selects the release's pods.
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

# Update strategy of the Deployment or StatefulSet. If empty, the Kubernetes default applies.
updateStrategy: {}

# Added to all objects, including the pods.
commonLabels: {}
commonAnnotations: {}
podLabels: {}
podAnnotations: {}

# Scrapes all pods. Requires the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}
  interval: 30s
  scrapeTimeout: 10s
  # etcd's dashboards and alerts need a job whose name contains etcd:
  # [{ targetLabel: job, replacement: rowan-etcd }]
  relabelings: []
  metricRelabelings: []

# The label matchers that restrict the alerts and the dashboard to this release, such as job="rowan".
# Defaults to the labels namespace and service with serviceMonitor, and otherwise namespace and pod.
metricsSelector: ""

# Installs the alerts in files/rules.yaml. Requires the Prometheus Operator.
prometheusRule:
  enabled: false
  labels: {}

# Installs the Grafana dashboard in files/dashboard.json as a ConfigMap, which Grafana's sidecar
# discovers by its label.
dashboard:
  enabled: false
  labels:
    grafana_dashboard: "1"
  annotations: {}
