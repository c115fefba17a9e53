{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "rowan.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
# Rowan doesn't use the Kubernetes API.
automountServiceAccountToken: false
{{- end }}
