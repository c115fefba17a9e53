{{- with (.Values.auth).rootPassword }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "rowan.rootSecret" $ }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "rowan.labels" $ | nindent 4 }}
  {{- include "rowan.annotations" (list $ dict) }}
data:
  {{ include "rowan.rootSecretKey" $ }}: {{ b64enc . }}
{{- end }}
