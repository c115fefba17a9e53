{{- $rules := .Files.Get "files/rules.yaml" }}
{{- if and .Values.prometheusRule.enabled $rules }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "rowan.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- include "rowan.annotations" (list $ dict) }}
spec:
  # These groups come from files/rules.yaml, which is a plain Prometheus rule file.
  groups:
    {{- required "files/rules.yaml has no groups" (fromYaml $rules).groups | toYaml | nindent 4 }}
{{- end }}
