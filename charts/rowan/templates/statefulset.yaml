{{- include "rowan.resolve" . }}
{{- if ne .Values.mode "database" }}
{{- $volume := include "rowan.persistence" . | fromYaml }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "rowan.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
  {{- include "rowan.annotations" (list $ dict) }}
spec:
  replicas: {{ include "rowan.replicas" . }}
  serviceName: {{ include (ternary "rowan.headless" "rowan.fullname" (eq .Values.mode "quorum")) . }}
  # The pods start in parallel, because no member is ready until a majority is running. Updates
  # still replace one pod at a time, but don't wait for earlier pods that are down; see _upgrade.tpl.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "rowan.selector" . | nindent 6 }}
  {{- with .Values.updateStrategy }}
  updateStrategy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with (index .Values .Values.mode).persistentVolumeClaimRetentionPolicy }}
  persistentVolumeClaimRetentionPolicy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  template:
    {{- include "rowan.pod" . | nindent 4 }}
  volumeClaimTemplates:
    # Volume claim templates are immutable, so their labels must not include the chart version.
    - metadata:
        name: data
        labels:
          {{- include "rowan.selector" . | nindent 10 }}
        {{- with $volume.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes:
          {{- toYaml $volume.accessModes | nindent 10 }}
        {{- with $volume.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $volume.size | quote }}
{{- end }}
