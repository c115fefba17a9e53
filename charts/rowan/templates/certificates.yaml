{{- include "rowan.resolve" . }}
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
    {{- include "rowan.serverNames" $ | nindent 4 }}
    {{- with .dnsNames }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  ipAddresses:
    - 127.0.0.1
{{- if include "rowan.apiserverSecret" $ }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "rowan.apiserverSecret" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "rowan.labels" $ | nindent 4 }}
  {{- include "rowan.annotations" (list $ dict) }}
spec:
  secretName: {{ include "rowan.apiserverSecret" $ }}
  issuerRef:
    {{- toYaml .issuerRef | nindent 4 }}
  duration: {{ .duration }}
  renewBefore: {{ .renewBefore }}
  usages:
    - digital signature
    - key encipherment
    - client auth
  # If authentication is enabled, the common name is the client's user.
  commonName: root
  dnsNames:
    - {{ include "rowan.allowedHostname" $ | quote }}
{{- end }}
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
    - {{ include "rowan.memberNames" $ | quote }}
    {{- with .dnsNames }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
