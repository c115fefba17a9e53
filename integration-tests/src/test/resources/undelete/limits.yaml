# These come after the application, and would refuse parts of it.
apiVersion: v1
kind: LimitRange
metadata: {name: small}
spec:
  limits:
  - {type: Container, max: {cpu: "1"}, default: {cpu: 500m}}
  - {type: PersistentVolumeClaim, max: {storage: 1Gi}}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: few}
spec: {hard: {secrets: "1", services: "1", count/widgets.example.com: "0"}}
