# What the alerts do, in the form of promtool's unit tests, but for their annotations.
evaluation_interval: 1m
tests:
  - name: all is well
    interval: 1m
    input_series:
      - series: 'rowan_build_info{job="rowan",instance="a",version="1"}'
        values: '1x40'
      - series: 'up{job="rowan",instance="a"}'
        values: '1x40'
      - series: 'process_start_time_seconds{job="rowan",instance="a"}'
        values: '1000x40'
      - series: 'etcd_server_has_leader{job="rowan",instance="a"}'
        values: '1x40'
      - series: 'etcd_server_leader_changes_seen_total{job="rowan",instance="a"}'
        values: '1x40'
      - series: 'etcd_network_known_peers{job="rowan",instance="a",Local="1",Remote="2"}'
        values: '1x40'
      - series: 'etcd_network_active_peers{job="rowan",instance="a",Local="1",Remote="2"}'
        values: '1x40'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="rowan",instance="a",le="0.008"}'
        values: '0+10x40'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="rowan",instance="a",le="+Inf"}'
        values: '0+10x40'
      - series: 'etcd_network_snapshot_send_failures{job="rowan",instance="a",To="2"}'
        values: '0x40'
      - series: 'etcd_network_snapshot_receive_failures{job="rowan",instance="a",From="2"}'
        values: '0x40'
      - series: 'rowan_commit_duration_seconds_bucket{job="rowan",instance="a",le="0.0128"}'
        values: '0+100x40'
      - series: 'rowan_commit_duration_seconds_bucket{job="rowan",instance="a",le="+Inf"}'
        values: '0+100x40'
      - series: 'rowan_commit_failures_total{job="rowan",instance="a"}'
        values: '0x40'
      - series: 'etcd_server_health_failures{job="rowan",instance="a"}'
        values: '0x40'
      - series: 'etcd_server_healthcheck{job="rowan",instance="a",type="readyz",name="serializable_read"}'
        values: '1x40'
      - series: 'etcd_server_healthcheck{job="rowan",instance="a",type="readyz",name="data_corruption"}'
        values: '1x40'
      - series: 'grpc_server_handled_total{job="rowan",instance="a",grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_code="OK"}'
        values: '0+100x40'
      - series: 'rowan_db_size_in_use_bytes{job="rowan",instance="a"}'
        values: '100x40'
      - series: 'rowan_quota_seconds_left{job="rowan",instance="a",owner="/registry/pods/"}'
        values: '90000x40'
      - series: 'etcd_server_quota_backend_bytes{job="rowan",instance="a"}'
        values: '1000x40'
      - series: 'rowan_watch_lag_revisions{job="rowan",instance="a"}'
        values: '0x40'
      - series: 'rowan_queue_requests{job="rowan",instance="a"}'
        values: '10x40'
      - series: 'rowan_background_failures_total{job="rowan",instance="a",task="timer"}'
        values: '0x40'
      - series: 'process_open_fds{job="rowan",instance="a"}'
        values: '10x40'
      - series: 'process_max_fds{job="rowan",instance="a"}'
        values: '1000x40'
      - series: 'jvm_memory_used_bytes{job="rowan",instance="a",area="heap"}'
        values: '10x40'
      - series: 'jvm_memory_heap_max_bytes{job="rowan",instance="a"}'
        values: '100x40'
    alert_rule_test:
      - eval_time: 40m
        alertname: RowanAbsent
      - eval_time: 40m
        alertname: RowanDown
      - eval_time: 40m
        alertname: RowanRestarts
      - eval_time: 40m
        alertname: RowanNoLeader
      - eval_time: 40m
        alertname: RowanLeaderChanges
      - eval_time: 40m
        alertname: RowanMemberNotReached
      - eval_time: 40m
        alertname: RowanSlowFsync
      - eval_time: 40m
        alertname: RowanStatesNotTransferred
      - eval_time: 40m
        alertname: RowanSlowCommits
      - eval_time: 40m
        alertname: RowanCommitFailures
      - eval_time: 40m
        alertname: RowanUnhealthy
      - eval_time: 40m
        alertname: RowanNotReady
      - eval_time: 40m
        alertname: RowanCorruptAlarm
      - eval_time: 40m
        alertname: RowanNoSpace
      - eval_time: 40m
        alertname: RowanQuotaNearlyFull
      - eval_time: 40m
        alertname: RowanQuotaFull
      - eval_time: 40m
        alertname: RowanFillsQuickly
      - eval_time: 40m
        alertname: RowanLimitNearlyReached
      - eval_time: 40m
        alertname: RowanOwnerRefused
      - eval_time: 40m
        alertname: RowanWatchBacklog
      - eval_time: 40m
        alertname: RowanQueue
      - eval_time: 40m
        alertname: RowanCallsFail
      - eval_time: 40m
        alertname: RowanBackgroundFailures
      - eval_time: 40m
        alertname: RowanOpenFiles
      - eval_time: 40m
        alertname: RowanHeapNearlyFull
  - name: one owner fills the store and is refused, which is no outage
    interval: 1m
    input_series:
      - series: 'rowan_build_info{job="rowan",instance="a"}'
        values: '1x40'
      - series: 'rowan_quota_seconds_left{job="rowan",instance="a",owner="/registry/events/shop/"}'
        values: '900-60x10'
      - series: 'rowan_quota_limit_bytes{job="rowan",instance="a",owner="/registry/events/"}'
        values: '100x40'
      - series: 'rowan_quota_limit_used_bytes{job="rowan",instance="a",owner="/registry/events/"}'
        values: '50+1x40'
      - series: 'rowan_quota_refused_owners{job="rowan",instance="a",owner="/registry/events/shop/"}'
        values: '_x10 1x30'
      - series: 'grpc_server_handled_total{job="rowan",instance="a",grpc_service="etcdserverpb.KV",grpc_method="Txn",grpc_code="ResourceExhausted"}'
        values: '0x10 1+1x30'
      - series: 'rowan_index_memory_max_bytes{job="rowan",instance="a"}'
        values: '100x40'
      - series: 'rowan_index_memory_bytes{job="rowan",instance="a"}'
        values: '40+1x40'
    alert_rule_test:
      - eval_time: 30m
        alertname: RowanIndexNearlyFull
      - eval_time: 35m
        alertname: RowanIndexNearlyFull
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 30m
        alertname: RowanLimitNearlyReached
      - eval_time: 35m
        alertname: RowanLimitNearlyReached
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a", owner: "/registry/events/" }
      - eval_time: 5m
        alertname: RowanFillsQuickly
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a", owner: "/registry/events/shop/" }
      - eval_time: 40m
        alertname: RowanOwnerRefused
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a", owner: "/registry/events/shop/" }
      - eval_time: 40m
        alertname: RowanNoSpace
  - name: everything is wrong
    interval: 1m
    input_series:
      - series: 'rowan_build_info{job="rowan",instance="a",version="1"}'
        values: '1x40'
      - series: 'up{job="rowan",instance="a"}'
        values: '1x40'
      - series: 'process_start_time_seconds{job="rowan",instance="a"}'
        values: '1000x10 1001x10 1002x20'
      - series: 'etcd_server_has_leader{job="rowan",instance="a"}'
        values: '0x40'
      - series: 'etcd_server_leader_changes_seen_total{job="rowan",instance="a"}'
        values: '0+1x40'
      - series: 'etcd_network_known_peers{job="rowan",instance="a",Local="1",Remote="2"}'
        values: '1x40'
      - series: 'etcd_network_active_peers{job="rowan",instance="a",Local="1",Remote="2"}'
        values: '0x40'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="rowan",instance="a",le="0.008"}'
        values: '0x40'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="rowan",instance="a",le="0.512"}'
        values: '0+10x40'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="rowan",instance="a",le="+Inf"}'
        values: '0+10x40'
      - series: 'etcd_network_snapshot_send_failures{job="rowan",instance="a",To="2"}'
        values: '0+1x40'
      - series: 'etcd_network_snapshot_receive_failures{job="rowan",instance="a",From="2"}'
        values: '0x40'
      - series: 'rowan_commit_duration_seconds_bucket{job="rowan",instance="a",le="0.4096"}'
        values: '0x40'
      - series: 'rowan_commit_duration_seconds_bucket{job="rowan",instance="a",le="0.8192"}'
        values: '0+10x40'
      - series: 'rowan_commit_duration_seconds_bucket{job="rowan",instance="a",le="+Inf"}'
        values: '0+10x40'
      - series: 'rowan_commit_failures_total{job="rowan",instance="a"}'
        values: '0+1x40'
      - series: 'etcd_server_health_failures{job="rowan",instance="a"}'
        values: '0+1x40'
      - series: 'etcd_server_healthcheck{job="rowan",instance="a",type="readyz",name="serializable_read"}'
        values: '0x40'
      - series: 'etcd_server_healthcheck{job="rowan",instance="a",type="readyz",name="data_corruption"}'
        values: '0x40'
      - series: 'grpc_server_handled_total{job="rowan",instance="a",grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_code="OK"}'
        values: '0+1x40'
      - series: 'grpc_server_handled_total{job="rowan",instance="a",grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_code="ResourceExhausted"}'
        values: '0+1x40'
      - series: 'grpc_server_handled_total{job="rowan",instance="a",grpc_service="etcdserverpb.KV",grpc_method="Range",grpc_code="Unavailable"}'
        values: '0+1x40'
      - series: 'rowan_db_size_in_use_bytes{job="rowan",instance="a"}'
        values: '960x40'
      - series: 'etcd_server_quota_backend_bytes{job="rowan",instance="a"}'
        values: '1000x40'
      - series: 'rowan_watch_lag_revisions{job="rowan",instance="a"}'
        values: '20000x40'
      - series: 'rowan_queue_requests{job="rowan",instance="a"}'
        values: '6000x40'
      - series: 'rowan_background_failures_total{job="rowan",instance="a",task="timer"}'
        values: '0+1x40'
      - series: 'process_open_fds{job="rowan",instance="a"}'
        values: '900x40'
      - series: 'process_max_fds{job="rowan",instance="a"}'
        values: '1000x40'
      - series: 'jvm_memory_used_bytes{job="rowan",instance="a",area="heap"}'
        values: '95x40'
      - series: 'jvm_memory_heap_max_bytes{job="rowan",instance="a"}'
        values: '100x40'
    alert_rule_test:
      - eval_time: 40m
        alertname: RowanAbsent
      - eval_time: 40m
        alertname: RowanDown
      - eval_time: 40m
        alertname: RowanRestarts
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanNoLeader
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanLeaderChanges
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanMemberNotReached
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a", Local: "1", Remote: "2" }
      - eval_time: 40m
        alertname: RowanSlowFsync
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanStatesNotTransferred
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a", To: "2" }
      - eval_time: 40m
        alertname: RowanSlowCommits
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanCommitFailures
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanUnhealthy
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanNotReady
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a", type: "readyz", name: "serializable_read" }
      - eval_time: 40m
        alertname: RowanCorruptAlarm
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a", type: "readyz", name: "data_corruption" }
      - eval_time: 40m
        alertname: RowanNoSpace
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanQuotaNearlyFull
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanQuotaFull
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanWatchBacklog
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanQueue
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanCallsFail
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanBackgroundFailures
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a", task: "timer" }
      - eval_time: 40m
        alertname: RowanOpenFiles
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 40m
        alertname: RowanHeapNearlyFull
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
  - name: another program has metrics of the same names
    interval: 1m
    input_series:
      - series: 'up{job="rowan",instance="a"}'
        values: '1x40'
      - series: 'process_start_time_seconds{job="rowan",instance="a"}'
        values: '1000x10 1001x10 1002x20'
      - series: 'etcd_server_has_leader{job="rowan",instance="a"}'
        values: '0x40'
      - series: 'etcd_server_leader_changes_seen_total{job="rowan",instance="a"}'
        values: '0+1x40'
      - series: 'etcd_network_known_peers{job="rowan",instance="a",Local="1",Remote="2"}'
        values: '1x40'
      - series: 'etcd_network_active_peers{job="rowan",instance="a",Local="1",Remote="2"}'
        values: '0x40'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="rowan",instance="a",le="0.008"}'
        values: '0x40'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="rowan",instance="a",le="0.512"}'
        values: '0+10x40'
      - series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="rowan",instance="a",le="+Inf"}'
        values: '0+10x40'
      - series: 'etcd_network_snapshot_send_failures{job="rowan",instance="a",To="2"}'
        values: '0+1x40'
      - series: 'etcd_network_snapshot_receive_failures{job="rowan",instance="a",From="2"}'
        values: '0x40'
      - series: 'etcd_server_health_failures{job="rowan",instance="a"}'
        values: '0+1x40'
      - series: 'etcd_server_healthcheck{job="rowan",instance="a",type="readyz",name="serializable_read"}'
        values: '0x40'
      - series: 'etcd_server_healthcheck{job="rowan",instance="a",type="readyz",name="data_corruption"}'
        values: '0x40'
      - series: 'grpc_server_handled_total{job="rowan",instance="a",grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_code="OK"}'
        values: '0+1x40'
      - series: 'grpc_server_handled_total{job="rowan",instance="a",grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_code="ResourceExhausted"}'
        values: '0+1x40'
      - series: 'grpc_server_handled_total{job="rowan",instance="a",grpc_service="etcdserverpb.KV",grpc_method="Range",grpc_code="Unavailable"}'
        values: '0+1x40'
      - series: 'etcd_server_quota_backend_bytes{job="rowan",instance="a"}'
        values: '1000x40'
      - series: 'process_open_fds{job="rowan",instance="a"}'
        values: '900x40'
      - series: 'process_max_fds{job="rowan",instance="a"}'
        values: '1000x40'
      - series: 'jvm_memory_used_bytes{job="rowan",instance="a",area="heap"}'
        values: '95x40'
      - series: 'jvm_memory_heap_max_bytes{job="rowan",instance="a"}'
        values: '100x40'
    alert_rule_test:
      - eval_time: 40m
        alertname: RowanDown
      - eval_time: 40m
        alertname: RowanRestarts
      - eval_time: 40m
        alertname: RowanNoLeader
      - eval_time: 40m
        alertname: RowanLeaderChanges
      - eval_time: 40m
        alertname: RowanMemberNotReached
      - eval_time: 40m
        alertname: RowanSlowFsync
      - eval_time: 40m
        alertname: RowanStatesNotTransferred
      - eval_time: 40m
        alertname: RowanSlowCommits
      - eval_time: 40m
        alertname: RowanCommitFailures
      - eval_time: 40m
        alertname: RowanUnhealthy
      - eval_time: 40m
        alertname: RowanNotReady
      - eval_time: 40m
        alertname: RowanCorruptAlarm
      - eval_time: 40m
        alertname: RowanNoSpace
      - eval_time: 40m
        alertname: RowanQuotaNearlyFull
      - eval_time: 40m
        alertname: RowanQuotaFull
      - eval_time: 40m
        alertname: RowanWatchBacklog
      - eval_time: 40m
        alertname: RowanQueue
      - eval_time: 40m
        alertname: RowanCallsFail
      - eval_time: 40m
        alertname: RowanBackgroundFailures
      - eval_time: 40m
        alertname: RowanOpenFiles
      - eval_time: 40m
        alertname: RowanHeapNearlyFull
  - name: no Rowan is scraped
    interval: 1m
    input_series:
      - series: 'up{job="rowan",instance="a"}'
        values: '1x10'
    alert_rule_test:
      - eval_time: 4m
        alertname: RowanAbsent
      - eval_time: 5m
        alertname: RowanAbsent
        exp_alerts:
          - exp_labels: { severity: "critical" }
  - name: a Rowan that was there is gone
    interval: 1m
    input_series:
      - series: 'rowan_build_info{job="rowan",instance="a",version="1"}'
        values: '1x10 _x20'
      - series: 'up{job="rowan",instance="a"}'
        values: '1x10 0x20'
    alert_rule_test:
      - eval_time: 11m
        alertname: RowanDown
      - eval_time: 15m
        alertname: RowanDown
      - eval_time: 16m
        alertname: RowanDown
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
  - name: no leader for a moment, and for longer
    interval: 1m
    input_series:
      - series: 'rowan_build_info{job="rowan",instance="a",version="1"}'
        values: '1x20'
      - series: 'etcd_server_has_leader{job="rowan",instance="a"}'
        values: '1x5 0x0 1x5 0x5'
    alert_rule_test:
      - eval_time: 6m
        alertname: RowanNoLeader
      - eval_time: 13m
        alertname: RowanNoLeader
      - eval_time: 14m
        alertname: RowanNoLeader
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
  - name: a quota that nears its end
    interval: 1m
    input_series:
      - series: 'rowan_db_size_in_use_bytes{job="rowan",instance="a"}'
        values: '850x20'
      - series: 'etcd_server_quota_backend_bytes{job="rowan",instance="a"}'
        values: '1000x20'
    alert_rule_test:
      - eval_time: 9m
        alertname: RowanQuotaNearlyFull
      - eval_time: 10m
        alertname: RowanQuotaNearlyFull
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 20m
        alertname: RowanQuotaFull
  - name: no quota
    interval: 1m
    input_series:
      - series: 'rowan_db_size_in_use_bytes{job="rowan",instance="a"}'
        values: '850x20'
      - series: 'etcd_server_quota_backend_bytes{job="rowan",instance="a"}'
        values: '-1x20'
    alert_rule_test:
      - eval_time: 20m
        alertname: RowanQuotaNearlyFull
      - eval_time: 20m
        alertname: RowanQuotaFull
  - name: a bucket that stops answering
    interval: 1m
    input_series:
      - series: 'rowan_backup_lag_seconds{job="rowan",instance="a"}'
        values: '5x9 60+60x30'
      - series: 'rowan_backup_interval_seconds{job="rowan",instance="a"}'
        values: '10x40'
      - series: 'rowan_backup_failing{job="rowan",instance="a",task="segment"}'
        values: '0x9 1x30'
    alert_rule_test:
      - eval_time: 16m
        alertname: RowanBackupBehind
      - eval_time: 22m
        alertname: RowanBackupBehind
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
      - eval_time: 20m
        alertname: RowanBackupFails
      - eval_time: 26m
        alertname: RowanBackupFails
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a", task: "segment" }
  - name: a follower lags, is frozen, and finds its former source writable
    interval: 1m
    input_series:
      - series: 'rowan_follow_lag_seconds{job="rowan",instance="a"}'
        values: '0 8 0 0 60 120 180 0x20'
      - series: 'rowan_follow_phase{job="rowan",instance="a"}'
        values: '1x9 2 0x4 3x9'
      - series: 'rowan_follow_source_changed{job="rowan",instance="a"}'
        values: '0x12 1 1 0x9'
    alert_rule_test:
      - eval_time: 2m
        alertname: RowanFollowerBehind
      - eval_time: 6m
        alertname: RowanFollowerBehind
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
      - eval_time: 12m
        alertname: RowanFrozen
      - eval_time: 20m
        alertname: RowanFrozen
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
      - eval_time: 11m
        alertname: RowanSourceChanged
      - eval_time: 14m
        alertname: RowanSourceChanged
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
  - name: drills and deletes that fail for days
    interval: 4m
    input_series:
      - series: 'rowan_backup_writer{job="rowan",instance="a"}'
        values: '1x1200'
      - series: 'rowan_backup_last_good_drill_timestamp_seconds{job="rowan",instance="a"}'
        values: '60x1200'
      - series: 'rowan_backup_oldest_restorable_timestamp_seconds{job="rowan",instance="a"}'
        values: '60x1200'
      - series: 'rowan_backup_retention_seconds{job="rowan",instance="a"}'
        values: '3600x1200'
      - series: 'process_start_time_seconds{job="rowan",instance="a"}'
        values: '0x1200'
    alert_rule_test:
      - eval_time: 25h
        alertname: RowanBackupDrillOverdue
      - eval_time: 29h
        alertname: RowanBackupDrillOverdue
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
      - eval_time: 72h
        alertname: RowanBackupNotExpiring
      - eval_time: 76h
        alertname: RowanBackupNotExpiring
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
  - name: the database has lost writes
    interval: 1m
    input_series:
      - series: 'rowan_lost_writes_timestamp_seconds{job="rowan",instance="a"}'
        values: '0x9 600x90'
    alert_rule_test:
      - eval_time: 5m
        alertname: RowanLostWrites
      - eval_time: 40m
        alertname: RowanLostWrites
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a" }
      - eval_time: 80m
        alertname: RowanLostWrites
  - name: a certificate becomes due for renewal, expires, and is replaced
    interval: 1m
    input_series:
      - series: 'rowan_certificate_expiry_timestamp_seconds{job="rowan",instance="a",flag="--cert-file"}'
        values: '1800x39 9000000x20'
      - series: 'rowan_certificate_renewal_due{job="rowan",instance="a",flag="--cert-file"}'
        values: '0x9 1x29 0x20'
    alert_rule_test:
      - eval_time: 5m
        alertname: RowanCertificateExpiresSoon
      - eval_time: 20m
        alertname: RowanCertificateExpiresSoon
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a", flag: "--cert-file" }
      - eval_time: 20m
        alertname: RowanCertificateExpired
      - eval_time: 35m
        alertname: RowanCertificateExpiresSoon
      - eval_time: 35m
        alertname: RowanCertificateExpired
        exp_alerts:
          - exp_labels: { severity: "critical", job: "rowan", instance: "a", flag: "--cert-file" }
      - eval_time: 50m
        alertname: RowanCertificateExpiresSoon
      - eval_time: 50m
        alertname: RowanCertificateExpired

  - name: a flood shortens the history
    interval: 1m
    input_series:
      - series: 'rowan_history_reach_seconds{job="rowan",instance="a"}'
        values: '3600x10 60x10'
      - series: 'rowan_history_shortened{job="rowan",instance="a"}'
        values: '0x10 1x10'
    alert_rule_test:
      - eval_time: 5m
        alertname: RowanHistoryShortened
      - eval_time: 15m
        alertname: RowanHistoryShortened
        exp_alerts:
          - exp_labels: { severity: "warning", job: "rowan", instance: "a" }
