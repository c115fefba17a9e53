apiVersion: v1
kind: Service
metadata:
  name: {{ include "rowan.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
    app.kubernetes.io/component: clients
  {{- include "rowan.annotations" (list $ .Values.service.annotations) }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "rowan.selector" . | nindent 4 }}
  ports:
    - name: client
      port: {{ .Values.service.port }}
      targetPort: client
      {{- with .Values.service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
{{- if eq .Values.mode "quorum" }}
---
# Provides the members' DNS names. Members must be able to reach each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "rowan.headless" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "rowan.labels" . | nindent 4 }}
    app.kubernetes.io/component: members
  {{- include "rowan.annotations" (list $ dict) }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "rowan.selector" . | nindent 4 }}
  ports:
    - name: client
      port: 2379
      targetPort: client
    - name: peer
      port: 2380
      targetPort: peer
{{- end }}
