apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 3
  podManagementPolicy: Parallel
  updateStrategy: {rollingUpdate: {partition: 2}}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: db, image: "db:15"}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: guarded, finalizers: [example.com/clean-up]}
---
apiVersion: v1
kind: Secret
metadata: {name: owned}
stringData: {password: made-up}
---
apiVersion: v1
kind: Secret
metadata: {name: plain}
stringData: {password: made-up}
