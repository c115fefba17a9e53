apiVersion: apps/v1
kind: Deployment
metadata: {name: front}
spec:
  replicas: 2
  selector: {matchLabels: {app: front}}
  template:
    metadata: {labels: {app: front}}
    spec:
      containers: [{name: front, image: "nginx:{{ .Values.tag }}"}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: front}
data: {tag: "{{ .Values.tag }}"}
---
apiVersion: v1
kind: Service
metadata: {name: front}
spec: {selector: {app: front}, ports: [{port: 80}]}
