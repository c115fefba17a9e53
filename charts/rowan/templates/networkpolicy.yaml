{{- if .Values.networkPolicy.enabled }}
{{- $namespace := list (dict "podSelector" (dict)) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "rowan.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
  {{- include "rowan.annotations" (list $ dict) }}
spec:
  podSelector:
    matchLabels:
      {{- include "rowan.selector" . | nindent 6 }}
  policyTypes:
    - Ingress
  # Probes need no rule, because a kubelet can always reach the pods on its node.
  ingress:
    - from:
        {{- default $namespace .Values.networkPolicy.clients | toYaml | nindent 8 }}
      ports:
        - port: client
          protocol: TCP
    - from:
        {{- default $namespace .Values.networkPolicy.metrics | toYaml | nindent 8 }}
      ports:
        - port: metrics
          protocol: TCP
    {{- if eq .Values.mode "quorum" }}
    - from:
        - podSelector:
            matchLabels:
              {{- include "rowan.selector" . | nindent 14 }}
      ports:
        - port: peer
          protocol: TCP
    {{- end }}
{{- end }}
