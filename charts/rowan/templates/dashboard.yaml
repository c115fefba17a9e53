{{- $dashboard := .Files.Get "files/dashboard.json" }}
{{- if and .Values.dashboard.enabled $dashboard }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "rowan.fullname" . }}-dashboard
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
    {{- with .Values.dashboard.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- include "rowan.annotations" (list $ .Values.dashboard.annotations) }}
data:
  rowan.json: |-
    {{- $dashboard | trim | nindent 4 }}
{{- end }}
