# One file, with a root password, the optional features, and additional containers.
mode: file
global:
  imageRegistry: registry.example.com
  imagePullSecrets:
    - registry
file:
  persistence:
    size: 20Gi
quota:
  bytes: 4294967296
  policy: fair
compaction:
  mode: revision
  retention: 1000000
history:
  retention: 7d
  quota: 1GiB
console:
  enabled: true
auth:
  rootPassword: secret
tls:
  client:
    source: none
logLevel: warn
commonAnnotations:
  example.com/team: storage
initContainers:
  - &container
    name: prepare
    image: registry.example.com/rowan:0.3.0
    command: [ls, /]
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop: [ALL]
sidecars:
  - <<: *container
    name: sidecar
