# Prometheus alerting rules. etcd exports metrics with the same names, so rowan_build_info is used
# to select Rowan's. The job and instance labels identify the scraped target. RowanUnhealthy,
# RowanNotReady and RowanCorruptAlarm work only if /health and /readyz are requested regularly, for
# example by probes.
groups:
  - name: rowan
    rules:
      - alert: RowanAbsent
        expr: absent(rowan_build_info)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Prometheus is not scraping any Rowan instance.
          description: Prometheus has received no metrics from any Rowan instance for five minutes. Either no instance is running, or the scrape configuration is wrong.
          runbook: docs/troubleshooting.md#rowan-doesnt-respond
      - alert: RowanDown
        expr: up == 0 and on (job, instance) last_over_time(rowan_build_info[1d])
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Rowan at {{ $labels.instance }} is not responding.
          description: Prometheus has failed to scrape this instance for five minutes. It was reachable within the last day.
          runbook: docs/troubleshooting.md#rowan-doesnt-respond
      - alert: RowanRestarts
        expr: changes(process_start_time_seconds[1h]) > 1 and on (job, instance) rowan_build_info
        labels:
          severity: warning
        annotations:
          summary: Rowan at {{ $labels.instance }} keeps restarting.
          description: It restarted {{ $value }} times in the last hour.
          runbook: docs/troubleshooting.md#restarts
      - alert: RowanNoLeader
        expr: etcd_server_has_leader == 0 and on (job, instance) rowan_build_info
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Rowan at {{ $labels.instance }} has no leader, or is still starting.
          description: Writes and linearizable reads fail. Either too few quorum members can reach each other, or the process is waiting for its database or for other members, or it is loading the store. /readyz reports the reason.
          runbook: docs/troubleshooting.md#no-leader
      - alert: RowanLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 3 and on (job, instance) rowan_build_info
        labels:
          severity: warning
        annotations:
          summary: Rowan at {{ $labels.instance }} is seeing frequent leader changes.
          description: The leader changed {{ $value | printf "%.0f" }} times in the last 15 minutes.
          runbook: docs/troubleshooting.md#no-leader
      - alert: RowanMemberNotReached
        expr: etcd_network_active_peers == 0 and on (job, instance, Remote) etcd_network_known_peers and on (job, instance) rowan_build_info
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Rowan at {{ $labels.instance }} can't reach another member.
          description: The member {{ $labels.Remote }} hasn't responded for a minute. If another member fails, the quorum may stop accepting writes.
          runbook: docs/troubleshooting.md#a-member-is-unreachable
      - alert: RowanSlowFsync
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))) > 0.1 and on (job, instance) etcd_network_known_peers and on (job, instance) rowan_build_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The disk of Rowan at {{ $labels.instance }} is slow.
          description: The 99th percentile of the log's fsync duration is {{ $value | humanizeDuration }}. If this member is the leader, every write is delayed.
          runbook: docs/troubleshooting.md#slow-commits
      - alert: RowanStatesNotTransferred
        expr: (increase(etcd_network_snapshot_send_failures[15m]) > 0 or increase(etcd_network_snapshot_receive_failures[15m]) > 0) and on (job, instance) rowan_build_info
        labels:
          severity: warning
        annotations:
          summary: Rowan at {{ $labels.instance }} couldn't send or receive a copy of the store.
          description: The other member is {{ $labels.To }}{{ $labels.From }}. One of the two members needs the copy to catch up.
          runbook: docs/troubleshooting.md#a-member-receives-a-snapshot
      - alert: RowanSlowCommits
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(rowan_commit_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Commits of Rowan at {{ $labels.instance }} are slow.
          description: The 99th percentile of the commit duration is {{ $value | humanizeDuration }}. Writes are waiting for the disk, the database or the other members.
          runbook: docs/troubleshooting.md#slow-commits
      - alert: RowanCommitFailures
        expr: increase(rowan_commit_failures_total[2m]) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Rowan at {{ $labels.instance }} can't commit.
          description: "{{ $value | printf \"%.0f\" }} commits failed in the last two minutes. Writes wait until the database or the disk accepts them."
          runbook: docs/troubleshooting.md#the-database-is-unavailable
      - alert: RowanLostWrites
        expr: rowan_lost_writes_timestamp_seconds > 0 and time() - rowan_lost_writes_timestamp_seconds < 3600
        labels:
          severity: critical
        annotations:
          summary: The database of Rowan at {{ $labels.instance }} may have lost acknowledged writes.
          description: Rowan has bumped the revision, which makes clients reread all data. Its log reports what is missing.
          runbook: docs/troubleshooting.md#lost-writes
      - alert: RowanUnhealthy
        expr: increase(etcd_server_health_failures[2m]) > 0 and on (job, instance) rowan_build_info
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: /health of Rowan at {{ $labels.instance }} reports a problem.
          description: An alarm is active, there is no leader, linearizable reads are failing, or the process is still starting. /health and the log report the reason.
          runbook: docs/troubleshooting.md#not-healthy
      - alert: RowanNotReady
        expr: etcd_server_healthcheck{type="readyz",name!="data_corruption"} == 0 and on (job, instance) rowan_build_info
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: Rowan at {{ $labels.instance }} is not ready.
          description: The {{ $labels.name }} check of /readyz is failing.
          runbook: docs/troubleshooting.md#not-healthy
      - alert: RowanCorruptAlarm
        expr: etcd_server_healthcheck{type="readyz",name="data_corruption"} == 0 and on (job, instance) rowan_build_info
        labels:
          severity: critical
        annotations:
          summary: Rowan at {{ $labels.instance }} has a CORRUPT alarm.
          description: The store is rejecting all writes.
          runbook: docs/troubleshooting.md#corrupt
      - alert: RowanNoSpace
        expr: sum by (job, instance) (increase(grpc_server_handled_total{grpc_service=~"etcdserverpb.KV|etcdserverpb.Lease",grpc_method=~"Put|Txn|LeaseGrant",grpc_code="ResourceExhausted"}[5m])) > 0 and on (job, instance) rowan_build_info unless on (job) max_over_time(rowan_quota_refused_owners[10m])
        labels:
          severity: critical
        annotations:
          summary: Rowan at {{ $labels.instance }} is rejecting writes because it is out of space.
          description: The NOSPACE alarm is active, or the disk is full. Requests that exceed the maximum message size also trigger this alert.
          runbook: docs/troubleshooting.md#nospace
      - alert: RowanFillsQuickly
        expr: rowan_quota_seconds_left < 3600
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.owner }} is filling up the store of Rowan at {{ $labels.instance }}."
          description: At this rate, the store will reach its quota in {{ $value | humanizeDuration }}.
          runbook: docs/troubleshooting.md#one-client-fills-the-store
      - alert: RowanLimitNearlyReached
        expr: rowan_quota_limit_used_bytes / rowan_quota_limit_bytes > 0.8
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.owner }} is near its limit in Rowan at {{ $labels.instance }}."
          description: These keys and their old revisions use {{ $value | humanizePercentage }} of their limit.
          runbook: docs/troubleshooting.md#one-client-fills-the-store
      - alert: RowanOwnerRefused
        expr: max_over_time(rowan_quota_refused_owners[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: Rowan at {{ $labels.instance }} is rejecting writes to {{ $labels.owner }}.
          description: These keys have filled the store up to its reserve, have reached their limit, or use too much memory.
          runbook: docs/troubleshooting.md#one-client-fills-the-store
      - alert: RowanQuotaNearlyFull
        expr: rowan_db_size_in_use_bytes / (etcd_server_quota_backend_bytes > 0) > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The store of Rowan at {{ $labels.instance }} is nearly full.
          description: "{{ $value | humanizePercentage }} of --quota-backend-bytes is in use. At 100%, Rowan refuses all puts; with the fair policy, at 95%."
          runbook: docs/troubleshooting.md#nospace
      - alert: RowanQuotaFull
        expr: rowan_db_size_in_use_bytes / (etcd_server_quota_backend_bytes > 0) > 0.94
        labels:
          severity: critical
        annotations:
          summary: The store of Rowan at {{ $labels.instance }} is about to reach its quota.
          description: "{{ $value | humanizePercentage }} of --quota-backend-bytes is in use. Rowan refuses all clients' puts at 100%, and with the fair policy at 95%."
          runbook: docs/troubleshooting.md#nospace
      - alert: RowanWatchBacklog
        expr: rowan_watch_lag_revisions > 10000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: A watcher of Rowan at {{ $labels.instance }} is far behind.
          description: It is {{ $value }} revisions behind. If a compaction overtakes it, the watch is canceled.
          runbook: docs/troubleshooting.md#a-slow-watcher
      - alert: RowanQueue
        expr: rowan_queue_requests > 5000
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Writes to Rowan at {{ $labels.instance }} are queuing up.
          description: "{{ $value }} requests are waiting to be committed. Above 10000, Rowan rejects new requests."
          runbook: docs/troubleshooting.md#slow-commits
      - alert: RowanCallsFail
        expr: sum by (job, instance) (rate(grpc_server_handled_total{grpc_code=~"Unavailable|Unknown|Internal|DataLoss"}[5m])) / sum by (job, instance) (rate(grpc_server_handled_total[5m])) > 0.05 and on (job, instance) rowan_build_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Calls to Rowan at {{ $labels.instance }} are failing.
          description: "{{ $value | humanizePercentage }} of the calls in the last five minutes failed with a server error."
          runbook: docs/troubleshooting.md#by-error
      - alert: RowanBackgroundFailures
        expr: increase(rowan_background_failures_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: A background task of Rowan at {{ $labels.instance }} failed.
          description: Rowan will retry the task {{ $labels.task }}. See its log for the error.
          runbook: docs/troubleshooting.md#a-bug-in-rowan
      - alert: RowanOpenFiles
        expr: process_open_fds / process_max_fds > 0.8 and on (job, instance) rowan_build_info
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Rowan at {{ $labels.instance }} is running out of file descriptors.
          description: "{{ $value | humanizePercentage }} of the file descriptors are in use. At the limit, Rowan closes new connections immediately."
          runbook: docs/troubleshooting.md#connections-and-memory
      - alert: RowanHeapNearlyFull
        expr: sum by (job, instance) (jvm_memory_used_bytes{area="heap"}) / on (job, instance) jvm_memory_heap_max_bytes > 0.9 and on (job, instance) rowan_build_info
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The heap of Rowan at {{ $labels.instance }} is nearly full.
          description: "{{ $value | humanizePercentage }} of the heap is in use. If it fills up, the process exits."
          runbook: docs/troubleshooting.md#connections-and-memory
      - alert: RowanIndexNearlyFull
        expr: rowan_index_memory_bytes / rowan_index_memory_max_bytes > 0.7
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The key index of Rowan at {{ $labels.instance }} is running out of memory.
          description: The keys and their old revisions use {{ $value | humanizePercentage }} of the heap that is available to them.
          runbook: docs/troubleshooting.md#connections-and-memory
      - alert: RowanCertificateExpiresSoon
        expr: rowan_certificate_expiry_timestamp_seconds - time() > 0 and rowan_certificate_renewal_due == 1
        labels:
          severity: warning
        annotations:
          summary: The certificate in {{ $labels.flag }} of Rowan at {{ $labels.instance }} expires soon.
          description: It expires in {{ $value | humanizeDuration }}. Connections that depend on it will then fail.
          runbook: docs/troubleshooting.md#a-certificate-expires
      - alert: RowanCertificateExpired
        expr: time() - rowan_certificate_expiry_timestamp_seconds > 0
        labels:
          severity: critical
        annotations:
          summary: The certificate in {{ $labels.flag }} of Rowan at {{ $labels.instance }} has expired.
          description: It expired {{ $value | humanizeDuration }} ago. New connections that depend on it fail.
          runbook: docs/troubleshooting.md#a-certificate-expires
      - alert: RowanBackupBehind
        expr: rowan_backup_lag_seconds > 2 * rowan_backup_interval_seconds + 300
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The backup of Rowan at {{ $labels.instance }} is lagging.
          description: The archive may be missing the writes of the last {{ $value | humanizeDuration }}.
          runbook: docs/troubleshooting.md#the-backup-fails
      - alert: RowanBackupFails
        expr: rowan_backup_failing == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: A backup task of Rowan at {{ $labels.instance }} is failing.
          description: Rowan will retry the task {{ $labels.task }}. See its log for the error.
          runbook: docs/troubleshooting.md#the-backup-fails
      - alert: RowanBackupDrillOverdue
        expr: time() - rowan_backup_last_good_drill_timestamp_seconds > 26 * 3600 and rowan_backup_writer == 1
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: No restore drill has verified the backup of Rowan at {{ $labels.instance }} for a day.
          description: The archive may not be restorable. Run rowan backup verify.
          runbook: docs/troubleshooting.md#the-backup-fails
      - alert: RowanBackupNotExpiring
        expr: time() - (rowan_backup_oldest_restorable_timestamp_seconds > 0) > rowan_backup_retention_seconds + 3 * 86400 and time() - process_start_time_seconds > rowan_backup_retention_seconds
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The backup of Rowan at {{ $labels.instance }} still contains expired data.
          description: Its oldest generation is {{ $value | humanizeDuration }} old. Deletions or restore drills may be failing.
          runbook: docs/troubleshooting.md#the-backup-fails
      - alert: RowanHistoryShortened
        expr: rowan_history_reach_seconds and rowan_history_shortened == 1
        labels:
          severity: warning
        annotations:
          summary: The history of Rowan at {{ $labels.instance }} is shorter than its retention.
          description: It reaches back only {{ $value | humanizeDuration }}. Older changes cannot be undeleted.
          runbook: docs/troubleshooting.md#the-history-is-too-short
      - alert: RowanFollowerBehind
        expr: rowan_follow_lag_seconds > 5
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Rowan at {{ $labels.instance }} is lagging behind the source that it mirrors.
          description: The mirror has been lagging for {{ $value | humanizeDuration }}. Watches are delayed, and writes and linearizable reads may block or fail.
          runbook: docs/troubleshooting.md#a-mirror-fails
      - alert: RowanFrozen
        expr: rowan_follow_phase > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Rowan at {{ $labels.instance }} is not accepting writes.
          description: The store is frozen, or a switch has not finished.
          runbook: docs/troubleshooting.md#a-mirror-fails
      - alert: RowanSourceChanged
        expr: rowan_follow_source_changed == 1
        labels:
          severity: critical
        annotations:
          summary: The former source of Rowan at {{ $labels.instance }} is still accepting writes, or requires authentication.
          description: Rowan doesn't receive these writes. Stop the source, and point its clients to Rowan.
          runbook: docs/troubleshooting.md#a-mirror-fails
