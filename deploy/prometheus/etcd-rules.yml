# Alerts for a cluster. Names, expressions, durations and severities are those of etcd 3.7, so existing runbooks and
# silences still apply; only the descriptions differ. The label "job" is the name of the cluster. The group "cairn"
# contains alerts on metrics that etcd does not have. The annotation "runbook" is a path in the distribution.
groups:
  - name: etcd
    rules:
      - alert: etcdMembersDown
        expr: |
          max without (endpoint) (
            sum without (instance) (up{job=~".*etcd.*"} == bool 0)
          or
            count without (To) (
              sum without (instance) (rate(etcd_network_peer_sent_failures_total{job=~".*etcd.*"}[120s])) > 0.01
            )
          )
          > 0
        for: 20m
        labels:
          severity: warning
        annotations:
          summary: Members cannot be reached.
          description: '{{ $value }} members of the cluster "{{ $labels.job }}" cannot be reached.'
          runbook: docs/operate/runbooks.md#member-down
      - alert: etcdInsufficientMembers
        expr: |
          sum(up{job=~".*etcd.*"} == bool 1) without (instance) < ((count(up{job=~".*etcd.*"}) without (instance) + 1) / 2)
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: The cluster has no quorum.
          description: 'Only {{ $value }} members of the cluster "{{ $labels.job }}" are up, which is no quorum.'
          runbook: docs/operate/runbooks.md#lost-quorum
      - alert: etcdNoLeader
        expr: |
          etcd_server_has_leader{job=~".*etcd.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: A member knows of no leader.
          description: 'Member {{ $labels.instance }} of the cluster "{{ $labels.job }}" knows of no leader.'
          runbook: docs/operate/runbooks.md#lost-quorum
      - alert: etcdHighNumberOfLeaderChanges
        expr: |
          increase((max without (instance) (etcd_server_leader_changes_seen_total{job=~".*etcd.*"}) or 0*absent(etcd_server_leader_changes_seen_total{job=~".*etcd.*"}))[15m:1m]) >= 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Leadership moves again and again.
          description: 'The leader of the cluster "{{ $labels.job }}" has changed {{ $value }} times within 15 minutes: look at its disks, its network and its CPU.'
          runbook: docs/operate/runbooks.md#frequent-elections
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum(rate(grpc_server_handled_total{job=~".*etcd.*", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m])) without (grpc_type, grpc_code)
            /
          sum(rate(grpc_server_handled_total{job=~".*etcd.*"}[5m])) without (grpc_type, grpc_code)
            > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Calls fail.
          description: '{{ $value }}% of the calls of {{ $labels.grpc_method }} fail at {{ $labels.instance }} of the cluster "{{ $labels.job }}".'
          runbook: docs/operate/runbooks.md#heavy-clients
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum(rate(grpc_server_handled_total{job=~".*etcd.*", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m])) without (grpc_type, grpc_code)
            /
          sum(rate(grpc_server_handled_total{job=~".*etcd.*"}[5m])) without (grpc_type, grpc_code)
            > 5
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Many calls fail.
          description: '{{ $value }}% of the calls of {{ $labels.grpc_method }} fail at {{ $labels.instance }} of the cluster "{{ $labels.job }}".'
          runbook: docs/operate/runbooks.md#heavy-clients
      - alert: etcdGRPCRequestsSlow
        expr: |
          histogram_quantile(0.99, sum(rate(grpc_server_handling_seconds_bucket{job=~".*etcd.*", grpc_method!="Defragment", grpc_type="unary"}[5m])) without(grpc_type))
          > 0.15
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: Calls are slow.
          description: 'One in a hundred calls of {{ $labels.grpc_method }} takes {{ $value }}s or more at {{ $labels.instance }} of the cluster "{{ $labels.job }}".'
          runbook: docs/operate/runbooks.md#heavy-clients
      - alert: etcdMemberCommunicationSlow
        expr: |
          histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*etcd.*"}[5m]))
          > 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The way between members is slow.
          description: 'From {{ $labels.instance }} to member {{ $labels.To }} of the cluster "{{ $labels.job }}" and back it takes {{ $value }}s.'
          runbook: docs/operate/runbooks.md#frequent-elections
      - alert: etcdHighNumberOfFailedProposals
        expr: |
          rate(etcd_server_proposals_failed_total{job=~".*etcd.*"}[15m]) > 5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Proposals fail.
          description: '{{ $value }} proposals a second fail at {{ $labels.instance }} of the cluster "{{ $labels.job }}".'
          runbook: docs/operate/runbooks.md#frequent-elections
      - alert: etcdHighFsyncDurations
        expr: |
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m]))
          > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Syncs of the log are slow.
          description: 'One in a hundred syncs of the log takes {{ $value }}s or more at {{ $labels.instance }} of the cluster "{{ $labels.job }}".'
          runbook: docs/operate/runbooks.md#slow-disk
      - alert: etcdHighFsyncDurations
        expr: |
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m]))
          > 1
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: Syncs of the log are very slow.
          description: 'One in a hundred syncs of the log takes {{ $value }}s or more at {{ $labels.instance }} of the cluster "{{ $labels.job }}".'
          runbook: docs/operate/runbooks.md#slow-disk
      - alert: etcdHighCommitDurations
        expr: |
          histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*etcd.*"}[5m]))
          > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Commits of the database are slow.
          description: 'One in a hundred commits of the database takes {{ $value }}s or more at {{ $labels.instance }} of the cluster "{{ $labels.job }}".'
          runbook: docs/operate/runbooks.md#slow-disk
      - alert: etcdDatabaseQuotaLowSpace
        expr: |
          (last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[5m]) / last_over_time(etcd_server_quota_backend_bytes{job=~".*etcd.*"}[5m]))*100 > 95
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: The database is nearly full.
          description: 'The database takes {{ $value }}% of its quota at {{ $labels.instance }} of the cluster "{{ $labels.job }}"; when it is full, writes are refused. Compact and defragment, or raise the quota.'
          runbook: docs/operate/runbooks.md#nospace
      - alert: etcdExcessiveDatabaseGrowth
        expr: |
          predict_linear(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[4h], 4*60*60) > etcd_server_quota_backend_bytes{job=~".*etcd.*"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The database will be full within four hours.
          description: 'At the pace of the last four hours the database of {{ $labels.instance }} of the cluster "{{ $labels.job }}" reaches its quota within the next four.'
          runbook: docs/operate/runbooks.md#nospace
      - alert: etcdDatabaseHighFragmentationRatio
        expr: |
          (last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd.*"}[5m]) / last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[5m])) < 0.5 and etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd.*"} > 104857600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Half of the database file is free.
          description: 'Only {{ $value | humanizePercentage }} of the database file is in use at {{ $labels.instance }} of the cluster "{{ $labels.job }}"; a defragmentation gives the rest back.'
          runbook: docs/operate/runbooks.md#full-disk
          runbook_url: https://etcd.io/docs/v3.5/op-guide/maintenance/#defragmentation
  - name: cairn
    rules:
      - alert: cairnQueueNearlyFull
        expr: |
          cairn_queue_entries{job=~".*etcd.*"} / cairn_queue_entries_max{job=~".*etcd.*"} > 0.8
            or
          cairn_queue_bytes{job=~".*etcd.*", queue!="watch-events"} / cairn_queue_bytes_max{job=~".*etcd.*"} > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A queue is nearly full.
          description: 'The queue {{ $labels.queue }} of {{ $labels.instance }} of the cluster "{{ $labels.job }}" is filled to {{ $value | humanizePercentage }}; what does not fit waits or is refused.'
          runbook: docs/operate/runbooks.md#heavy-clients
      - alert: cairnMembersDiffer
        expr: |
          cairn_history_differing_peers{job=~".*etcd.*"} > 0
        labels:
          severity: critical
        annotations:
          summary: Members have different data.
          description: 'The data of {{ $value }} members of the cluster "{{ $labels.job }}" differs from that of {{ $labels.instance }}; etcdutl doctor shows what each of them holds.'
          runbook: docs/operate/runbooks.md#different-data
      - alert: cairnMemberDamaged
        expr: |
          cairn_scrub_damaged{job=~".*etcd.*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The files of a member are damaged.
          description: 'The scrub has found damage at {{ $labels.instance }} of the cluster "{{ $labels.job }}"; the member ends when it reads that place.'
          runbook: docs/operate/runbooks.md#damaged-member
      - alert: cairnScrubFailing
        expr: |
          cairn_scrub_failing{job=~".*etcd.*"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: A member cannot read its files.
          description: 'The scrub has failed to read the log or the store of {{ $labels.instance }} of the cluster "{{ $labels.job }}".'
          runbook: docs/operate/runbooks.md#damaged-member
      - alert: cairnRepairStuck
        expr: |
          cairn_repair_active{job=~".*etcd.*"} == 1
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: A repair does not end.
          description: 'Member {{ $labels.instance }} of the cluster "{{ $labels.job }}" has been repairing itself for ten minutes and does not vote.'
          runbook: docs/operate/runbooks.md#damaged-member
      - alert: cairnBackupFailing
        expr: |
          cairn_backup_failing{job=~".*etcd.*"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Backups fail.
          description: 'Backups of the kind {{ $labels.kind }} fail at {{ $labels.instance }} of the cluster "{{ $labels.job }}".'
          runbook: docs/operate/runbooks.md#stale-backups
      - alert: cairnBackupStale
        expr: |
          (time() - cairn_backup_last_success_timestamp_seconds{job=~".*etcd.*"}
            > 2 * cairn_backup_interval_seconds{job=~".*etcd.*"} + 300)
          and cairn_backup_writing{job=~".*etcd.*"} == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The newest full backup is too old.
          description: '{{ $labels.instance }} of the cluster "{{ $labels.job }}" has taken no full backup for two intervals.'
          runbook: docs/operate/runbooks.md#stale-backups
      - alert: cairnBackupNoWriter
        expr: |
          max by (job) (cairn_backup_writing{job=~".*etcd.*"}) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: No member takes backups.
          description: 'Members of the cluster "{{ $labels.job }}" have --backup-dir, but none of them writes backups.'
          runbook: docs/operate/runbooks.md#stale-backups
      - alert: cairnBackupGap
        expr: |
          cairn_backup_gap{job=~".*etcd.*"} == 1
        labels:
          severity: warning
        annotations:
          summary: The archive of backups has a gap.
          description: '{{ $labels.instance }} of the cluster "{{ $labels.job }}" has found revisions that the backups lack and the store no longer has.'
          runbook: docs/operate/runbooks.md#stale-backups
      - alert: cairnBackupForked
        expr: |
          cairn_backup_forked{job=~".*etcd.*"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: One place has the backups of two clusters, and none is chosen.
          description: '{{ $labels.instance }} of the cluster "{{ $labels.job }}" has found the backups of a clone or of its predecessor. Restores fail until a branch is chosen.'
          runbook: docs/operate/runbooks.md#forked-backups
      - alert: cairnBackupUploadLate
        expr: |
          cairn_backup_upload_age_seconds{job=~".*etcd.*"} > 2 * cairn_backup_upload_window_seconds{job=~".*etcd.*"} + 300
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The bucket lacks recent backups.
          description: 'The newest state that the bucket can restore for the cluster "{{ $labels.job }}" is {{ $value | humanizeDuration }} old.'
          runbook: docs/operate/runbooks.md#stale-backups
      - alert: cairnAuditFailing
        expr: |
          cairn_audit_failing{job=~".*etcd.*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The audit cannot be written.
          description: 'Member {{ $labels.instance }} of the cluster "{{ $labels.job }}" cannot write its audit file.'
          runbook: docs/operate/runbooks.md#failing-audit
