# Alerts for a cluster. Names, expressions, durations and severities are those of etcd 3.7, so existing runbooks and
# silences still apply; only the descriptions and one expression differ. The label "job" is the name of the cluster.
# The group "cairn" has one alert for all findings of the doctor. The annotation "runbook" is a path in the
# distribution.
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
      # Unlike etcd's rule, this leaves out the free pages, as Cairn's quota does.
      - alert: etcdDatabaseQuotaLowSpace
        expr: |
          (last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*etcd.*"}[5m]) / last_over_time(etcd_server_quota_backend_bytes{job=~".*etcd.*"}[5m]))*100 > 95
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: The database is nearly full.
          description: 'The database takes {{ $value }}% of its quota at {{ $labels.instance }} of the cluster "{{ $labels.job }}"; when it is full, writes are refused. Compact, or raise the quota.'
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
      - alert: cairnFinding
        expr: |
          max by (job, kind, severity, runbook) (cairn_findings{job=~".*etcd.*", severity="critical"}) > 0
        for: 1m
        annotations:
          summary: 'The doctor has found {{ $labels.kind }}.'
          description: 'The cluster "{{ $labels.job }}" needs a person; etcdutl doctor says what is wrong, and what to do.'
          runbook: 'docs/operate/runbooks.md#{{ $labels.runbook }}'
      - alert: cairnFinding
        expr: |
          max by (job, kind, severity, runbook) (cairn_findings{job=~".*etcd.*", severity="warning"}) > 0
        for: 5m
        annotations:
          summary: 'The doctor has found {{ $labels.kind }}.'
          description: 'The cluster "{{ $labels.job }}" needs a person; etcdutl doctor says what is wrong, and what to do.'
          runbook: 'docs/operate/runbooks.md#{{ $labels.runbook }}'
