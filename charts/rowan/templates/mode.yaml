# Locks the release's mode, also for tools that render the chart without access to the cluster.
# Kubernetes rejects any change to this ConfigMap, and Argo CD then stops before it applies anything
# else. Pods of another mode don't start, because they refer to a key that is missing here.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "rowan.fullname" . }}-mode
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
  {{- include "rowan.annotations" (list . (dict "argocd.argoproj.io/sync-wave" (include "rowan.earlierWave" .))) }}
immutable: true
data:
  {{ .Values.mode }}: {{ .Values.mode }}
