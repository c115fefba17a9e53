{{/* Names are truncated because a quorum's pods are named after the StatefulSet, and host names are limited to 63 characters. */}}
{{- define "rowan.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 50 | trimSuffix "-" }}
{{- end }}

{{- define "rowan.fullname" -}}
{{- $name := default .Chart.Name .Values.nameOverride }}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" }}
{{- else if contains $name .Release.Name }}
{{- .Release.Name | trunc 50 | trimSuffix "-" }}
{{- else }}
{{- printf "%s-%s" .Release.Name $name | trunc 50 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "rowan.headless" -}}
{{- printf "%s-headless" (include "rowan.fullname" .) }}
{{- end }}

{{- define "rowan.serviceAccount" -}}
{{- if .Values.serviceAccount.create }}
{{- default (include "rowan.fullname" .) .Values.serviceAccount.name }}
{{- else }}
{{- default "default" .Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{/* Labels. A release's selector labels must never change. */}}
{{- define "rowan.selector" -}}
app.kubernetes.io/name: {{ include "rowan.name" . }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "rowan.labels" -}}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{ include "rowan.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* An object's annotations. The argument is a list of the root context and the object's own annotations. */}}
{{- define "rowan.annotations" -}}
{{- with merge (dict) (index . 1 | default dict) ((index . 0).Values.commonAnnotations | default dict) }}
  annotations:
    {{- toYaml . | nindent 4 }}
{{- end }}
{{- end }}

{{/* The Argo CD sync wave before that of the other objects. */}}
{{- define "rowan.earlierWave" -}}
{{- sub (get (.Values.commonAnnotations | default dict) "argocd.argoproj.io/sync-wave" | int) 1 }}
{{- end }}

{{- define "rowan.replicas" -}}
{{- default (ternary 1 3 (eq .Values.mode "file")) .Values.replicas | int }}
{{- end }}

{{/* The settings of the data volume, as YAML. */}}
{{- define "rowan.persistence" -}}
{{- toYaml (index .Values .Values.mode).persistence }}
{{- end }}

{{- define "rowan.image" -}}
{{- $repository := .Values.image.repository }}
{{- with (.Values.global).imageRegistry }}
{{- /* As in Docker, the first segment is a registry if it looks like a host. */}}
{{- $repository = printf "%s/%s" (trimSuffix "/" .) (regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" $repository "") }}
{{- end }}
{{- if .Values.image.digest }}
{{- printf "%s@%s" $repository .Values.image.digest }}
{{- else }}
{{- printf "%s:%s" $repository (default .Chart.AppVersion .Values.image.tag) }}
{{- end }}
{{- end }}

{{/* The name of the Secret with root's password, or nothing. */}}
{{- define "rowan.rootSecret" -}}
{{- if (.Values.auth).rootPassword }}
{{- printf "%s-root" (include "rowan.fullname" .) }}
{{- else }}
{{- (.Values.auth).rootPasswordSecretName | default "" }}
{{- end }}
{{- end }}

{{- define "rowan.rootSecretKey" -}}
{{- (.Values.auth).rootPasswordSecretKey | default "root-password" }}
{{- end }}

{{/* The DNS domain, the URL schemes and the names of the TLS Secrets. */}}
{{- define "rowan.domain" -}}
{{- printf "%s.svc.%s" .Release.Namespace .Values.clusterDomain }}
{{- end }}

{{- define "rowan.clientScheme" -}}
{{- ternary "http" "https" (eq .Values.tls.client.source "none") }}
{{- end }}

{{- define "rowan.peerScheme" -}}
{{- ternary "http" "https" (eq .Values.tls.peer.source "none") }}
{{- end }}

{{- define "rowan.generatedSecret" -}}
{{- printf "%s-generated-tls" (include "rowan.fullname" .) }}
{{- end }}

{{- define "rowan.generatedPeerSecret" -}}
{{- printf "%s-generated-peer-tls" (include "rowan.fullname" .) }}
{{- end }}

{{- define "rowan.clientSecret" -}}
{{- $tls := .Values.tls.client }}
{{- get (dict "generated" (include "rowan.generatedSecret" .) "certManager" (printf "%s-client-tls" (include "rowan.fullname" .)) "secret" $tls.secretName) $tls.source }}
{{- end }}

{{- define "rowan.peerSecret" -}}
{{- $tls := .Values.tls.peer }}
{{- get (dict "generated" (include "rowan.generatedPeerSecret" .) "certManager" (printf "%s-peer-tls" (include "rowan.fullname" .)) "secret" $tls.secretName) $tls.source }}
{{- end }}

{{/* The name of the Secret with a certificate for clients, or nothing if the chart issues none. */}}
{{- define "rowan.apiserverSecret" -}}
{{- $tls := .Values.tls.client }}
{{- if or (eq $tls.source "generated") (and (eq $tls.source "certManager") (not $tls.caSecretName) (include "rowan.allowedHostname" .)) }}
{{- printf "%s-apiserver-tls" (include "rowan.fullname" .) }}
{{- end }}
{{- end }}

{{/* The name for which client certificates must be valid, or nothing. */}}
{{- define "rowan.allowedHostname" -}}
{{- with .Values.tls.client.allowedHostname }}{{ if ne . "*" }}{{ . }}{{ end }}{{ end }}
{{- end }}

{{/* A name that only this release's clients have in their certificates. */}}
{{- define "rowan.clientHostname" -}}
{{- printf "client.%s.%s" (include "rowan.fullname" .) (include "rowan.domain" .) }}
{{- end }}

{{- define "rowan.memberNames" -}}
{{- printf "*.%s.%s" (include "rowan.headless" .) (include "rowan.domain" .) }}
{{- end }}

{{/* The names in the certificate that Rowan presents to clients, as a YAML list. */}}
{{- define "rowan.serverNames" -}}
{{- $full := include "rowan.fullname" . -}}
- {{ $full }}
- {{ printf "%s.%s" $full .Release.Namespace }}
- {{ printf "%s.%s.svc" $full .Release.Namespace }}
- {{ printf "%s.%s" $full (include "rowan.domain" .) }}
{{- if eq .Values.mode "quorum" }}
- {{ include "rowan.memberNames" . | quote }}
{{- end }}
- localhost
{{- end }}

{{/* Whether the members verify each other's certificates. */}}
{{- define "rowan.peerCertificates" -}}
{{- if and (eq .Values.mode "quorum") (has .Values.tls.peer.source (list "generated" "secret" "certManager")) }}true{{ end }}
{{- end }}

{{/* The label matchers that select this release's metrics. */}}
{{- define "rowan.metricsSelector" -}}
{{- $full := include "rowan.fullname" . }}
{{- if .Values.metricsSelector }}
{{- .Values.metricsSelector }}
{{- else if .Values.serviceMonitor.enabled }}
{{- printf `namespace="%s",service="%s-metrics"` .Release.Namespace $full }}
{{- else }}
{{- printf `namespace="%s",pod=~"%s-%s"` .Release.Namespace $full (ternary "[a-z0-9]+-[a-z0-9]{5}" "[0-9]+" (eq .Values.mode "database")) }}
{{- end }}
{{- end }}

{{- define "rowan.initialCluster" -}}
{{- $members := list }}
{{- range $i := until (int (include "rowan.replicas" .)) }}
{{- $name := printf "%s-%d" (include "rowan.fullname" $) $i }}
{{- $members = append $members (printf "%s=%s://%s.%s.%s:2380" $name (include "rowan.peerScheme" $) $name (include "rowan.headless" $) (include "rowan.domain" $)) }}
{{- end }}
{{- join "," $members }}
{{- end }}

{{- define "rowan.advertiseClientUrls" -}}
{{- if .Values.advertiseClientUrls }}
{{- .Values.advertiseClientUrls }}
{{- else if eq .Values.mode "quorum" }}
{{- printf "%s://$(POD_NAME).%s.%s:2379" (include "rowan.clientScheme" .) (include "rowan.headless" .) (include "rowan.domain" .) }}
{{- else if eq .Values.tls.client.source "none" }}
{{- print (ternary "http://[$(POD_IP)]:2379" "http://$(POD_IP):2379" (hasPrefix "[" .Values.listenAddress)) }}
{{- else }}
{{- printf "https://%s.%s:%d" (include "rowan.fullname" .) (include "rowan.domain" .) (int .Values.service.port) }}
{{- end }}
{{- end }}
