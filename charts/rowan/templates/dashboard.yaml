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
  {{- /* Grafana keeps one dashboard for each file name, uid and title. */}}
  {{- $store := printf "%s/%s" .Release.Namespace (include "rowan.fullname" .) }}
  {{- $uid := printf "rowan-%s" (sha256sum $store | trunc 16) }}
  {{- $selector := include "rowan.metricsSelector" . | replace `"` `\"` }}
  {{- $dashboard = $dashboard | replace `instance=~\"$instance\"` (printf `%s,instance=~\"$instance\"` $selector) }}
  {{- $dashboard = $dashboard | replace "label_values(rowan_build_info," (printf "label_values(rowan_build_info{%s}," $selector) }}
  {{ $uid }}.json: |-
    {{- merge (dict "uid" $uid "title" (printf "Rowan: %s" $store)) (mustFromJson $dashboard) | toPrettyJson | nindent 4 }}
{{- end }}
