{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "rowan.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
  {{- include "rowan.annotations" (list $ .Values.serviceAccount.annotations) }}
# Rowan doesn't use the Kubernetes API.
automountServiceAccountToken: false
{{- end }}
