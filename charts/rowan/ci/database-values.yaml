# Instances that share one database, without TLS.
mode: database
database:
  secretName: rowan-database
allowUnauthenticated: true
