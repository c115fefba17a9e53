{{- $full := include "rowan.fullname" . }}
{{- $members := printf "*.%s.%s" (include "rowan.headless" .) (include "rowan.domain" .) }}
{{- if eq .Values.tls.client.source "certManager" }}
{{- with .Values.tls.client.certManager }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "rowan.clientSecret" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "rowan.labels" $ | nindent 4 }}
  {{- include "rowan.annotations" (list $ dict) }}
spec:
  secretName: {{ include "rowan.clientSecret" $ }}
  issuerRef:
    {{- toYaml .issuerRef | nindent 4 }}
  duration: {{ .duration }}
  renewBefore: {{ .renewBefore }}
  privateKey:
    encoding: PKCS8
    rotationPolicy: Always
  usages:
    - digital signature
    - key encipherment
    - server auth
  dnsNames:
    - {{ $full }}
    - {{ printf "%s.%s" $full $.Release.Namespace }}
    - {{ printf "%s.%s.svc" $full $.Release.Namespace }}
    - {{ printf "%s.%s" $full (include "rowan.domain" $) }}
    {{- if eq $.Values.mode "quorum" }}
    - {{ $members | quote }}
    {{- end }}
    - localhost
    {{- with .dnsNames }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  ipAddresses:
    - 127.0.0.1
{{- end }}
{{- end }}
{{- if and (eq .Values.mode "quorum") (eq .Values.tls.peer.source "certManager") }}
{{- with .Values.tls.peer.certManager }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "rowan.peerSecret" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "rowan.labels" $ | nindent 4 }}
  {{- include "rowan.annotations" (list $ dict) }}
spec:
  secretName: {{ include "rowan.peerSecret" $ }}
  issuerRef:
    {{- toYaml .issuerRef | nindent 4 }}
  duration: {{ .duration }}
  renewBefore: {{ .renewBefore }}
  privateKey:
    encoding: PKCS8
    rotationPolicy: Always
  # Members connect to each other, so their certificates are used for both server and client
  # authentication.
  usages:
    - digital signature
    - key encipherment
    - server auth
    - client auth
  {{- with $.Values.tls.peer.allowedCommonName }}
  commonName: {{ . | quote }}
  {{- end }}
  dnsNames:
    - {{ $members | quote }}
    {{- with .dnsNames }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
