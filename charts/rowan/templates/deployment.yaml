{{- include "rowan.resolve" . }}
{{- include "rowan.checks" . }}
{{- include "rowan.upgradeChecks" . }}
{{- include "rowan.accessChecks" . }}
{{- if eq .Values.mode "database" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "rowan.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
  {{- include "rowan.annotations" (list $ dict) }}
spec:
  replicas: {{ include "rowan.replicas" . }}
  selector:
    matchLabels:
      {{- include "rowan.selector" . | nindent 6 }}
  {{- with .Values.updateStrategy }}
  strategy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  template:
    {{- include "rowan.pod" . | nindent 4 }}
{{- end }}
