# Instances that share one database, with the chart's defaults.
mode: database
database:
  secretName: rowan-database
