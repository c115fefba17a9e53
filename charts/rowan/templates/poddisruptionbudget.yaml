{{- if .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "rowan.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
  {{- include "rowan.annotations" (list $ dict) }}
spec:
  maxUnavailable: {{ ternary 1 .Values.podDisruptionBudget.maxUnavailable (ne .Values.mode "database") }}
  selector:
    matchLabels:
      {{- include "rowan.selector" . | nindent 6 }}
{{- end }}
