apiVersion: v2
name: rowan
description: Rowan, a store that serves the etcd v3 API from a SQL database or from a quorum of SQLite files
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.27.0-0"
keywords:
  - etcd
  - kubernetes
  - sqlite
  - postgresql
  - mariadb
  - raft
