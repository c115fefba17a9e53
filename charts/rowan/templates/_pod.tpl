{{/* The backup settings, or nothing if backups are disabled. They may be missing after an upgrade with --reuse-values. */}}
{{- define "rowan.backup" -}}
{{- if and (.Values.backup).url (ne .Values.backup.url "off") }}
{{- toYaml (mergeOverwrite (dict "interval" "10s" "retention" "7d" "s3" (dict)) .Values.backup) }}
{{- end }}
{{- end }}

{{/* A flag, or nothing if its value is empty. The argument is a list of the name and the value. */}}
{{- define "rowan.flag" -}}
{{- with index . 1 }}
{{- /* Helm reads numbers as floats, and would print large ones with an exponent. */}}
- {{ printf "--%s=%v" (index $ 0) (ternary . (int64 .) (kindIs "string" .)) | quote }}
{{- end }}
{{- end }}

{{/* The flags with which an archive is read or written. The argument is the backup settings. */}}
{{- define "rowan.archiveArgs" -}}
{{- if .keySecretName }}
- --backup-key-file=/etc/rowan/backup/key/backup.key
{{- end }}
{{- with (.s3).endpoint }}
- {{ printf "--backup-s3-endpoint=%s" . | quote }}
{{- end }}
{{- if (.s3).pathStyle }}
- --backup-s3-path-style
{{- end }}
{{- if (.s3).caSecretName }}
- --backup-s3-ca-file=/etc/rowan/backup/ca/ca.crt
{{- end }}
{{- end }}

{{/* Rowan's flags. */}}
{{- define "rowan.args" -}}
- --name=$(POD_NAME)
- --listen-client-urls={{ include "rowan.clientScheme" . }}://{{ .Values.listenAddress }}:2379
- {{ printf "--advertise-client-urls=%s" (include "rowan.advertiseClientUrls" .) | quote }}
- --listen-metrics-urls=http://{{ .Values.listenAddress }}:2381
{{- if ne .Values.tls.client.source "none" }}
- --cert-file=/etc/rowan/tls/client/tls.crt
- --key-file=/etc/rowan/tls/client/tls.key
{{- if .Values.tls.client.clientCertAuth }}
- --client-cert-auth
- --trusted-ca-file=/etc/rowan/tls/client-ca/ca.crt
{{- include "rowan.flag" (list "client-cert-allowed-hostname" (include "rowan.allowedHostname" .)) }}
{{- end }}
{{- end }}
{{- if ne .Values.mode "database" }}
- --data-dir=/var/lib/rowan/data
{{- end }}
{{- if eq .Values.mode "quorum" }}
- --initial-cluster={{ include "rowan.initialCluster" . }}
- --initial-cluster-state={{ .Values.quorum.initialClusterState }}
- {{ printf "--initial-cluster-token=%s" (default (printf "%s-%s" .Release.Namespace (include "rowan.fullname" .)) .Values.quorum.initialClusterToken) | quote }}
- --listen-peer-urls={{ include "rowan.peerScheme" . }}://{{ .Values.listenAddress }}:2380
- --initial-advertise-peer-urls={{ include "rowan.peerScheme" . }}://$(POD_NAME).{{ include "rowan.headless" . }}.{{ include "rowan.domain" . }}:2380
{{- if eq .Values.tls.peer.source "auto" }}
- --peer-auto-tls
{{- else if include "rowan.peerCertificates" . }}
- --peer-cert-file=/etc/rowan/tls/peer/tls.crt
- --peer-key-file=/etc/rowan/tls/peer/tls.key
- --peer-client-cert-auth
- --peer-trusted-ca-file=/etc/rowan/tls/peer/ca.crt
{{- with .Values.tls.peer.allowedCommonName }}
- {{ printf "--peer-cert-allowed-cn=%s" . | quote }}
{{- else }}
{{- /* The CA may be shared with other teams. Only this release's certificate names its members. */}}
- --peer-cert-allowed-hostname={{ include "rowan.fullname" $ }}-0.{{ include "rowan.headless" $ }}.{{ include "rowan.domain" $ }}
{{- end }}
{{- end }}
{{- end }}
{{- if eq (toString (.Values.backup).url) "off" }}
- --backup-url=off
{{- end }}
{{- with include "rowan.backup" . | fromYaml }}
- {{ printf "--backup-url=%s" .url | quote }}
- --backup-interval={{ .interval }}
- --backup-retention={{ .retention }}
{{- if .restoreIfEmpty }}
- --restore-if-empty
{{- end }}
{{- include "rowan.archiveArgs" . }}
{{- with .s3.kmsKeyId }}
- {{ printf "--backup-s3-kms-key-id=%s" . | quote }}
{{- end }}
{{- end }}
{{- include "rowan.flag" (list "quota-backend-bytes" (.Values.quota).bytes) }}
{{- include "rowan.flag" (list "quota-policy" (.Values.quota).policy) }}
{{- if (.Values.compaction).retention }}
{{- include "rowan.flag" (list "auto-compaction-mode" .Values.compaction.mode) }}
{{- include "rowan.flag" (list "auto-compaction-retention" .Values.compaction.retention) }}
{{- end }}
{{- include "rowan.flag" (list "history-retention" (.Values.history).retention) }}
{{- include "rowan.flag" (list "history-quota-bytes" (.Values.history).quota) }}
{{- include "rowan.flag" (list "log-level" .Values.logLevel) }}
{{- include "rowan.flag" (list "follow" (join "," (.Values.follow).urls)) }}
{{- if (.Values.follow).caSecretName }}
- --follow-cacert=/etc/rowan/follow/ca/ca.crt
{{- end }}
{{- if (.Values.follow).certSecretName }}
- --follow-cert=/etc/rowan/follow/cert/tls.crt
- --follow-key=/etc/rowan/follow/cert/tls.key
{{- end }}
{{- if (.Values.console).enabled }}
- --enable-console
{{- end }}
{{- if include "rowan.rootSecret" . }}
- --root-password-file=/etc/rowan/auth/root/{{ include "rowan.rootSecretKey" . }}
{{- end }}
{{- range .Values.extraArgs }}
- {{ . | quote }}
{{- end }}
{{- end }}

{{/* The environment variables that locate a database. */}}
{{- define "rowan.databaseEnv" -}}
- name: ROWAN_ENDPOINT
  valueFrom:
    secretKeyRef:
      name: {{ .Values.database.secretName | quote }}
      key: {{ .Values.database.secretKey | quote }}
# This directory is on a volume, so it survives container restarts.
- name: ROWAN_STATE_DIR
  value: /tmp/state
{{- end }}

{{/* An HTTP probe. The argument is a list of the path and the probe's settings. */}}
{{- define "rowan.probe" -}}
httpGet:
  path: {{ index . 0 }}
  port: metrics
{{ toYaml (index . 1) }}
{{- end }}

{{/* The pod template. It is the same for the Deployment and the StatefulSet, except for how the data is stored. */}}
{{- define "rowan.pod" -}}
{{- $backup := include "rowan.backup" . | fromYaml }}
{{- if (.Values.restore).url }}
{{- $backup = .Values.backup | default dict }}
{{- end }}
{{- /* Optional Secrets, by the name of their volume. The volume a-b is mounted at /etc/rowan/a/b. */}}
{{- $secrets := dict "backup-key" $backup.keySecretName "backup-ca" ($backup.s3).caSecretName "follow-ca" (.Values.follow).caSecretName "follow-cert" (.Values.follow).certSecretName "auth-root" (include "rowan.rootSecret" .) -}}
metadata:
  # The chart version is omitted, so that a new chart version alone doesn't restart the pods.
  labels:
    {{- include "rowan.selector" . | nindent 4 }}
    {{- with .Values.commonLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- with .Values.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- include "rowan.annotations" (list . (merge (dict) (.Values.podAnnotations | default dict) (dict "kubectl.kubernetes.io/default-container" "rowan"))) }}
spec:
  serviceAccountName: {{ include "rowan.serviceAccount" . }}
  automountServiceAccountToken: false
  # Otherwise a Service named etcd would set environment variables that Rowan reads as flags.
  enableServiceLinks: false
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
  securityContext:
    {{- toYaml .Values.podSecurityContext | nindent 4 }}
  {{- with concat (.Values.imagePullSecrets | default list) ((.Values.global).imagePullSecrets | default list) }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ if kindIs "string" . }}{{ quote . }}{{ else }}{{ quote .name }}{{ end }}
    {{- end }}
  {{- end }}
  {{- if or .Values.initContainers (.Values.restore).url }}
  initContainers:
    {{- with .Values.initContainers }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- if (.Values.restore).url }}
    - name: restore
      image: {{ include "rowan.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command:
        {{- toYaml .Values.command | nindent 8 }}
      args:
        - restore
        - {{ .Values.restore.url | quote }}
        - --if-empty
        {{- include "rowan.flag" (list "at" .Values.restore.at) | indent 8 }}
        {{- include "rowan.archiveArgs" $backup | indent 8 }}
      env:
        {{- include "rowan.databaseEnv" . | nindent 8 }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $backup.credentialsSecretName }}
      envFrom:
        - secretRef:
            name: {{ . | quote }}
      {{- end }}
      securityContext:
        {{- toYaml .Values.securityContext | nindent 8 }}
      {{- with .Values.resources }}
      resources:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
        {{- range $name, $secret := pick $secrets "backup-key" "backup-ca" }}
        {{- if $secret }}
        - name: {{ $name }}
          mountPath: /etc/rowan/{{ replace "-" "/" $name }}
          readOnly: true
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- end }}
  {{- end }}
  containers:
    - name: rowan
      image: {{ include "rowan.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command:
        {{- toYaml .Values.command | nindent 8 }}
      args:
        {{- include "rowan.args" . | nindent 8 }}
      env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_IP
          valueFrom:
            fieldRef:
              fieldPath: status.podIP
        # The container can't start if the release was installed in another mode; see mode.yaml.
        - name: CHART_MODE
          valueFrom:
            configMapKeyRef:
              name: {{ include "rowan.fullname" . }}-mode
              key: {{ .Values.mode }}
        {{- if eq .Values.mode "database" }}
        {{- include "rowan.databaseEnv" . | nindent 8 }}
        {{- end }}
        {{- if eq .Values.tls.client.source "generated" }}
        # These let rowan status and etcdctl connect from within the pod.
        - name: ETCDCTL_ENDPOINTS
          value: https://localhost:2379
        {{- range $variable, $file := dict "CACERT" "ca.crt" "CERT" "client.crt" "KEY" "client.key" }}
        - name: ETCDCTL_{{ $variable }}
          value: /etc/rowan/tls/client/{{ $file }}
        {{- end }}
        {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $backup.credentialsSecretName }}
      envFrom:
        - secretRef:
            name: {{ . | quote }}
      {{- end }}
      ports:
        - name: client
          containerPort: 2379
        {{- if eq .Values.mode "quorum" }}
        - name: peer
          containerPort: 2380
        {{- end }}
        - name: metrics
          containerPort: 2381
      startupProbe:
        {{- include "rowan.probe" (list "/livez" .Values.probes.startup) | nindent 8 }}
      livenessProbe:
        {{- include "rowan.probe" (list "/livez" .Values.probes.liveness) | nindent 8 }}
      readinessProbe:
        {{- include "rowan.probe" (list "/readyz" .Values.probes.readiness) | nindent 8 }}
      securityContext:
        {{- toYaml .Values.securityContext | nindent 8 }}
      {{- with .Values.resources }}
      resources:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
        {{- if ne .Values.mode "database" }}
        - name: data
          mountPath: /var/lib/rowan
        {{- end }}
        {{- if ne .Values.tls.client.source "none" }}
        - name: client-tls
          mountPath: /etc/rowan/tls/client
          readOnly: true
        {{- end }}
        {{- if .Values.tls.client.clientCertAuth }}
        - name: client-ca
          mountPath: /etc/rowan/tls/client-ca
          readOnly: true
        {{- end }}
        {{- if include "rowan.peerCertificates" . }}
        - name: peer-tls
          mountPath: /etc/rowan/tls/peer
          readOnly: true
        {{- end }}
        {{- range $name, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $name }}
          mountPath: /etc/rowan/{{ replace "-" "/" $name }}
          readOnly: true
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- with .Values.sidecars }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  volumes:
    - name: tmp
      {{- if .Values.tmp.sizeLimit }}
      emptyDir:
        sizeLimit: {{ .Values.tmp.sizeLimit }}
      {{- else }}
      emptyDir: {}
      {{- end }}
    {{- if ne .Values.tls.client.source "none" }}
    - name: client-tls
      secret:
        secretName: {{ include "rowan.clientSecret" . | quote }}
        # Only the pod's user and group may read the files.
        defaultMode: 0440
    {{- end }}
    {{- if .Values.tls.client.clientCertAuth }}
    - name: client-ca
      secret:
        secretName: {{ default (include "rowan.clientSecret" .) .Values.tls.client.caSecretName | quote }}
        items:
          - key: ca.crt
            path: ca.crt
        defaultMode: 0440
    {{- end }}
    {{- if include "rowan.peerCertificates" . }}
    - name: peer-tls
      secret:
        secretName: {{ include "rowan.peerSecret" . | quote }}
        defaultMode: 0440
    {{- end }}
    {{- range $name, $secret := $secrets }}
    {{- if $secret }}
    - name: {{ $name }}
      secret:
        secretName: {{ $secret | quote }}
        defaultMode: 0440
    {{- end }}
    {{- end }}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.topologySpreadConstraints }}
  topologySpreadConstraints:
    {{- range . }}
    - {{- toYaml . | nindent 6 }}
      {{- if not (hasKey . "labelSelector") }}
      labelSelector:
        matchLabels:
          {{- include "rowan.selector" $ | nindent 10 }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- with .Values.affinity }}
  affinity:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ . | quote }}
  {{- end }}
{{- end }}
