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
  # These groups come from files/rules.yaml, which is a plain Prometheus rule file. Each metric is
  # restricted to this release, so that no other release can raise or silence its alerts.
  {{- $groups := required "files/rules.yaml has no groups" (fromYaml $rules).groups }}
  {{- range $groups }}
  {{- range .rules }}
  {{- $scoped := regexReplaceAll `\b(up|(rowan|etcd|grpc_server|process|jvm)_\w+)\b` .expr "${1}{SELECTOR}" }}
  {{- $_ := set . "expr" ($scoped | replace "}{" "," | replace "SELECTOR" (include "rowan.metricsSelector" $)) }}
  {{- $_ = merge .labels (dict "namespace" $.Release.Namespace "store" (include "rowan.fullname" $)) }}
  {{- end }}
  {{- end }}
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
