# Alerts for Prometheus over Catena's metrics. docs/guides/monitoring.md says how to scrape them. The rules expect jobs
# whose names begin with "catena".
groups:
  - name: catena
    rules:
      # Data cannot be read or written, or soon cannot.
      - alert: CatenaNoLeader
        expr: (max(catena_master_leading) or vector(0)) < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The masters have no leader
          description: Chains serve only as long as their leases last. Start masters until a majority is up.
      - alert: CatenaChainsDown
        expr: catena_cluster_chains{state="down"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} chains are down"
          description: Replicas are down and failover is not possible. catena status names the nodes to start.
      - alert: CatenaAlarm
        expr: catena_cluster_alarm > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The cluster has an alarm
          description: Run catena status, which describes the alarm and the remedy.
      - alert: CatenaDiskFull
        expr: >-
          catena_node_disk_free_bytes <= catena_node_disk_reserve_bytes
          or catena_node_values_disk_free_bytes <= catena_node_values_disk_reserve_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is full
          description: Puts to its chains are refused. Delete objects, free space there, or add a node.
      - alert: CatenaCodingUnreadable
        expr: catena_cluster_coding_groups{state="unreadable"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} coding groups have too few fragments to read all their data"
          description: Start the nodes that are down, with their disks. catena admin damaged lists the objects.
      - alert: CatenaCodingNoMargin
        expr: catena_cluster_coding_margin == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: The loss of one more node can make erasure-coded objects unreadable
          description: Stop no other node. Start those that are down, or add nodes to rebuild on.

      # Data is available, but with less tolerance for another failure.
      - alert: CatenaChainsShort
        expr: catena_cluster_chains{state="short"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} chains are under-replicated"
          description: Re-replication has not finished. catena status says what each waits for.
      - alert: CatenaCodingDegraded
        expr: catena_cluster_coding_groups{state="degraded"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} coding groups lack fragments"
          description: The rebuild has not finished, or has no node to rebuild on. See catena status.
      - alert: CatenaCodingBacklog
        expr: max(catena_cluster_coding_backlog_bytes) > max(catena_cluster_coding_backlog_bytes offset 6h) + 2^30
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: The backlog of erasure coding keeps growing
          description: Objects stay replicated and take more space. Check catena status, or raise coding-rate.
      - alert: CatenaNodeDown
        expr: catena_cluster_node_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.node }} is down
          description: Start it, or remove it with catena admin node-remove if it is gone permanently.
      - alert: CatenaMasterDown
        expr: catena_cluster_master_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Master {{ $labels.master }} is down
          description: Start it. The cluster needs a majority of its masters.
      - alert: CatenaNotReady
        expr: catena_node_ready == 0 or catena_master_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          description: Its /health/ready says why.
      - alert: CatenaDamage
        expr: catena_cluster_copies_damaged > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} replicas are corrupt and not repaired"
          description: catena status names them. Replace a disk that is named repeatedly.
      - alert: CatenaJobStuck
        expr: catena_cluster_jobs_stuck > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A {{ $labels.kind }} makes no progress
          description: catena status names the job and the nodes whose logs to read.
      - alert: CatenaScrubOverdue
        expr: catena_cluster_scrubs_overdue > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes do not complete their scrub in time"
          description: Corruption may go unnoticed there. catena status names the nodes.
      - alert: CatenaNotice
        expr: catena_cluster_notice > 0
        labels: {severity: warning}
        annotations:
          summary: The cluster has a notice, such as a disk that is filling up or was replaced
          description: catena status names it, and says what to do.
      - alert: CatenaDiskFillsUp
        expr: >-
          (catena_node_disk_free_bytes - catena_node_disk_reserve_bytes) / catena_node_disk_size_bytes < 0.1
          or (catena_node_values_disk_free_bytes - catena_node_values_disk_reserve_bytes)
          / catena_node_values_disk_size_bytes < 0.1
          or catena_master_disk_free_bytes / catena_master_disk_size_bytes < 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} is filling up
          description: Add a node, or free space, before puts are refused.
      - alert: CatenaDiskSlow
        expr: histogram_quantile(0.99, rate(catena_node_store_sync_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Writes to the disk of {{ $labels.instance }} take {{ $value | humanizeDuration }}
          description: Every write to its chains waits for this disk. Check its health, and what else uses it.
      - alert: CatenaElections
        expr: increase(catena_master_leader_changes_total[1h]) > 5
        labels: {severity: warning}
        annotations:
          summary: The leader changes frequently
          description: Check the masters for a slow disk, an overloaded CPU or network problems.
      - alert: CatenaFilesRunOut
        expr: process_open_fds{job=~"catena.*"} / process_max_fds{job=~"catena.*"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running out of file descriptors"
          description: Raise LimitNOFILE of its unit, or lower --connections.
      - alert: CatenaCertificateEnds
        expr: catena_certificate_end_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: Connections to it fail after that. Renew the certificate with catena cert renew, and send SIGHUP.
      - alert: CatenaGatewayErrors
        expr: >-
          sum by (instance) (rate(catena_gateway_requests_total{status="5xx"}[5m]))
          / sum by (instance) (rate(catena_gateway_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanizePercentage }} of its requests"
          description: Its access log names them. Check catena status, and the gateway's --requests and --memory.
      - alert: CatenaAuditLog
        expr: catena_gateway_audit_waiting_bytes > 0 or increase(catena_gateway_audit_lost_total[1h]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The audit log of {{ $labels.instance }} cannot be written
          description: Lines are buffered in memory, or already lost. Free space on the disk of its --audit-log.
      # A master forgets the time of its last backup when it restarts, so the rule looks back.
      - alert: CatenaBackupOld
        expr: time() - max(max_over_time(catena_master_backup_timestamp_seconds[2d])) > 2 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The masters have no backup from the last two days
          description: Run catena admin backup every night. Without a backup, keys and policies are lost with the masters.
      - alert: CatenaBackupFails
        expr: time() - catena_server_backup_timestamp_seconds > 2 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not store backups of the masters"
          description: Look for master_backup_failed in its log, and check catena status.
      - alert: CatenaMirrorLags
        expr: catena_mirror_lag_seconds > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The mirror {{ $labels.instance }} is {{ $value | humanizeDuration }} behind
          description: A failover would miss the writes of that period. Its output says what it waits for.
      - alert: CatenaMirrorFailed
        expr: catena_mirror_failed_total > 0
        labels: {severity: warning}
        annotations:
          summary: The mirror {{ $labels.instance }} has given up on some keys
          description: Its output names them. Remove the cause, then restart the mirror.
      - alert: CatenaMirrorHoldsDeletions
        expr: catena_mirror_held_deletions > 0
        labels: {severity: warning}
        annotations:
          summary: The mirror {{ $labels.instance }} holds {{ $value }} deletions back
          description: A key could not be copied, or --max-delete was reached. Its output says which.
      - alert: CatenaUnseen
        expr: up{job=~"catena.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus"
          description: Check that the process is up, and that Prometheus can reach its --admin-listen address.
