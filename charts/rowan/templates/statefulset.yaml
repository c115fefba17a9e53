{{- if eq .Values.mode "quorum" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "rowan.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "rowan.headless" . }}
  # The pods start in parallel, because no member is ready until a majority is running. Updates
  # still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "rowan.selector" . | nindent 6 }}
  {{- with .Values.updateStrategy }}
  updateStrategy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.quorum.persistentVolumeClaimRetentionPolicy }}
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
        {{- with .Values.quorum.persistence.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes:
          {{- toYaml .Values.quorum.persistence.accessModes | nindent 10 }}
        {{- with .Values.quorum.persistence.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.quorum.persistence.size | quote }}
{{- end }}
