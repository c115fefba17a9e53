{{- include "rowan.resolve" . }}
{{- $full := include "rowan.fullname" . }}
{{- $days := 3650 }}
{{- /* Each CA signs once and its key is discarded. The Secrets are retained like the volumes. */}}
{{- $keep := dict "helm.sh/resource-policy" "keep" }}
{{- if eq .Values.tls.client.source "generated" }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (include "rowan.generatedSecret" .)).data }}
{{- if not $data }}
{{- $ca := genCA (printf "%s clients" $full) $days }}
{{- $server := genSignedCert $full (list "127.0.0.1") (include "rowan.serverNames" . | fromYamlArray) $days $ca }}
{{- /* If authentication is enabled, the common name is the client's user. */}}
{{- $client := genSignedCert "root" list list $days $ca }}
{{- $data = dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $server.Cert) "tls.key" (b64enc $server.Key) "client.crt" (b64enc $client.Cert) "client.key" (b64enc $client.Key) }}
{{- end }}
{{- include "rowan.tlsSecret" (list . (include "rowan.generatedSecret" .) $data $keep) }}
{{- include "rowan.tlsSecret" (list . (include "rowan.apiserverSecret" .) (dict "ca.crt" (get $data "ca.crt") "tls.crt" (get $data "client.crt") "tls.key" (get $data "client.key")) dict) }}
{{- end }}
{{- if eq .Values.tls.peer.source "generated" }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (include "rowan.generatedPeerSecret" .)).data }}
{{- if not $data }}
{{- $ca := genCA (printf "%s members" $full) $days }}
{{- $member := genSignedCert (.Values.tls.peer.allowedCommonName | default $full) list (list (include "rowan.memberNames" .)) $days $ca }}
{{- $data = dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $member.Cert) "tls.key" (b64enc $member.Key) }}
{{- end }}
{{- include "rowan.tlsSecret" (list . (include "rowan.generatedPeerSecret" .) $data $keep) }}
{{- end }}

{{- /* The argument is a list of the root context, and the Secret's name, data and annotations. */}}
{{- define "rowan.tlsSecret" }}
{{- $root := index . 0 }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ index . 1 }}
  namespace: {{ $root.Release.Namespace }}
  labels:
    {{- include "rowan.labels" $root | nindent 4 }}
  {{- include "rowan.annotations" (list $root (index . 3)) }}
type: kubernetes.io/tls
data:
  {{- index . 2 | toYaml | nindent 2 }}
{{- end }}
