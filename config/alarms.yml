# Alarms for Prometheus. They fit the default settings, so when you change a timeout or a limit, change its alarm too.
# Each summary says what to do, or where to look. docs/operate/troubleshooting.md has the longer procedures.
# /metrics describes each metric in its HELP line, and docs/operate/telemetry.md has the set-up.
# A part with 'unless ... offset' sees a counter that had events before its first scrape.
groups:
  - name: actors
    rules:
      # Data
      - alert: ActorsLostEntries      # after a failover of a lossy group, or an accepted loss
        expr: increase(actors_lost_entries_total[5m]) > 0 or (actors_lost_entries_total > 0 unless actors_lost_entries_total offset 5m)
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.group }} lost at least {{ $value }} entries, as {{ $labels.node }} knows; write the data again if you need it" }
      - alert: ActorsReplicasDiffer
        expr: actors_replica_divergence > 0
        labels: { severity: critical }
        annotations:
          summary: The replicas of {{ $labels.group }} differ at index {{ printf "%.0f" $value }};
            run 'actors verify', then 'actors replace-state'
      - alert: ActorsBroadcastMissed  # not for the group of a CDN: an edge gets missed changes from the control group
        expr: increase(actors_broadcast_missed_total{group!="edges"}[5m]) > 0 or (actors_broadcast_missed_total{group!="edges"} > 0 unless actors_broadcast_missed_total offset 5m)
        labels: { severity: critical }
        annotations: { summary: "A member of broadcast group {{ $labels.group }} at {{ $labels.instance }} lacks messages for good; see docs/messaging/broadcast.md" }
      - alert: ActorsBackupOverdue    # the second part sees a schedule that has never succeeded; raise 'for' if a backup takes longer
        expr: >
          min by (job) (actors_backup_age_seconds >= 0) > 2 * max by (job) (actors_backup_interval_seconds > 0)
          or (max by (job) (actors_backup_age_seconds) < 0 and max by (job) (actors_backup_interval_seconds) > 0)
        for: 30m
        labels: { severity: critical }
        annotations: { summary: "The cluster has no good backup from the last two intervals; see 'actors status'" }
      - alert: ActorsRestorePointOld  # a disaster would lose the writes since that point
        expr: min by (job) (actors_backup_point_age_seconds >= 0) > 5 * max by (job) (actors_backup_point_interval_seconds > 0)
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "The cluster has saved no increment for five intervals; see 'actors status'" }
      - alert: ActorsBackupFails      # a failed backup is tried again after 5 minutes
        expr: max by (job) (actors_backup_failed) > 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "The scheduled backups fail; 'actors status' says why" }
      - alert: ActorsBackupTwin
        expr: max by (job) (actors_backup_twin) > 0
        labels: { severity: critical }
        annotations: { summary: "A clone of the cluster saves into the same target; stop it, and see 'actors status'" }
      - alert: ActorsErasureOverdue
        expr: max by (job) (actors_erasure_overdue_seconds) > 0
        labels: { severity: critical }
        annotations: { summary: "Erased data is still in the files after actors.erase-within; 'actors purge' names the obstacle" }

      # Disks
      - alert: ActorsStoreDamaged
        expr: actors_store_damaged > 0
        labels: { severity: critical }
        annotations: { summary: "A file of {{ $labels.node }} is damaged; 'actors status' says what helps" }
      - alert: ActorsDiskFills        # 15 % are left above the reserve, or less than half is free and lasts for less than 4 hours
        expr: >
          actors_store_volume_free_bytes - actors_store_volume_reserve_bytes < 0.15 * actors_store_volume_size_bytes
          or (predict_linear(actors_store_volume_free_bytes[1h], 4 * 3600) < actors_store_volume_reserve_bytes
          and actors_store_volume_free_bytes < 0.5 * actors_store_volume_size_bytes)
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The disk of {{ $labels.instance }} will soon be full: enlarge the volume, or delete data" }
      - alert: ActorsDiskFull
        expr: actors_store_volume_free_bytes < actors_store_volume_reserve_bytes
        labels: { severity: critical }
        annotations: { summary: "The disk of {{ $labels.instance }} has only its reserve left: enlarge the volume, or delete data" }

      # Service
      - alert: ActorsRestoreAwaited
        expr: max by (job) (actors_restore_awaited) > 0
        for: 30m
        labels: { severity: critical }
        annotations: { summary: "The cluster serves nothing until actors.restore-from is done; see 'actors status'" }
      - alert: ActorsOutOfService
        expr: actors_replica_role == 5
        labels: { severity: critical }
        annotations: { summary: "The replica of {{ $labels.group }} on {{ $labels.node }} is out of service; 'actors status' says why" }
      - alert: ActorsNoPrimary
        expr: max by (job, group) ((actors_replica_role == bool 4) + (actors_replica_role == bool 6)) == 0
        for: 10s
        labels: { severity: critical }
        annotations: { summary: "Group {{ $labels.group }} has no primary and no head; 'actors status' says what helps" }
      - alert: ActorsGroupStuck
        expr: max by (job, kind) (actors_cluster_stuck{kind=~"no-quorum|waiting|lost|disputed|state-machine|disk-full"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "{{ $value }} groups take no writes ({{ $labels.kind }}); 'actors status' says what helps" }
      - alert: ActorsClusterWaits
        expr: max by (job, kind) (actors_cluster_stuck{kind!~"no-quorum|waiting|lost|disputed|state-machine|disk-full|diverged"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The cluster does not get further ({{ $labels.kind }}); 'actors status' says what helps" }
      - alert: ActorsNoSpareMember    # twice replace-after; a cluster of one or two nodes always has it
        expr: min by (job) (actors_cluster_survives) == 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "One more failure stops a group; start the missing node or add one, and stop no other" }
      - alert: ActorsReplicaNotServing
        expr: actors_replica_role < 2 or actors_replica_role == 3
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "The replica of {{ $labels.group }} on {{ $labels.node }} joins, learns or asks for votes, and does not get further; see in 'actors status' whether its state transfer advances" }
      - alert: ActorsInternalError
        expr: increase(actors_http_problems_total{code="internal-error"}[5m]) > 0 or (actors_http_problems_total{code="internal-error"} > 0 unless actors_http_problems_total offset 5m)
        labels: { severity: warning }
        annotations: { summary: "An HTTP request failed by an error in {{ $labels.instance }}; the node's log has more" }
      - alert: ActorsCertificateExpires
        expr: actors_certificate_remaining_seconds < 30 * 86400
        labels: { severity: warning }
        annotations: { summary: "A certificate of {{ $labels.node }} expires in {{ $value | humanizeDuration }}; renew it as in docs/operate/security.md" }
      - alert: ActorsSiteCertificateExpires   # in the last tenth of its time, but at most 14 days ahead; also for a host without one
        expr: >
          min by (job, host) (actors_site_certificate_remaining_seconds <= actors_site_certificate_lifetime_seconds / 10) < 14 * 86400
        for: 1h
        labels: { severity: critical }
        annotations: { summary: "An edge has no certificate for {{ $labels.host }}, or one that expires soon; see 'actors edges status' or the edge's log" }
      - alert: ActorsSiteCertificateOrdersFail
        expr: max by (job, host) (actors_site_certificate_failures) > 0
        for: 30m
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} orders of a certificate for {{ $labels.host }} have failed; 'actors edges status' or the edge's log says why" }
      - alert: ActorsSiteTrafficHigh  # only for a distribution with traffic-alarm; each edge reports the sum that it has learned last
        expr: max by (job, distribution, period) (actors_site_sent_bytes) > max by (job, distribution, period) (actors_site_sent_alarm_bytes)
        labels: { severity: warning }
        annotations: { summary: "The viewers of {{ $labels.distribution }} have got {{ $value | humanize }}B in this {{ $labels.period }}; see 'actors budget', find the viewers in the access log, and set a rate-limit" }

      # Fast failover
      - alert: ActorsEntitiesPause
        expr: actors_failover_lease_held == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.node }} has no lease, so its entities and singletons pause; 'actors status' says why" }
      - alert: ActorsMemberWithoutLease   # as the others see it, so also for a client node; 1 is held, and 4 is without fast failover
        expr: max by (job, member) (actors_failover_member_lease != 1 != 4)
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.member }} gets no lease, and is not evicted; 'actors status' says why" }
      - alert: ActorsEviction
        expr: max by (job, reason) (increase(actors_failover_evictions_total[5m])) > 0
        labels: { severity: warning }
        annotations: { summary: "A member was evicted ({{ $labels.reason }}); 'actors status' names it; make sure that it has started again" }
      - alert: ActorsSlowFailover     # ten times akka.cluster.fast-failover.timeout
        expr: max by (job, member, reason) (actors_failover_eviction_duration_seconds) > 30
        labels: { severity: warning }
        annotations: { summary: "The entities of {{ $labels.member }} were away for {{ $value | humanizeDuration }}; see 'actors status', and check the load of the machines" }

      # Load
      - alert: ActorsRefusals
        expr: increase(actors_refusals_total[5m]) > 0 or (actors_refusals_total > 0 unless actors_refusals_total offset 5m)
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.node }} refused requests of {{ $labels.group }}, because a queue was full; send less, or raise actors.memory" }
      - alert: ActorsQueueHalfFull    # half of max-pending-entries and max-pending-bytes; beyond them requests are refused
        expr: actors_queue_entries > 5000 or actors_queue_size_bytes > 8 * 1024 * 1024
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "Writes of {{ $labels.group }} wait at {{ $labels.node }}, and will soon be refused; send less" }
      - alert: ActorsTokensFill
        expr: actors_tokens_usage > 0.8
        labels: { severity: warning }
        annotations: { summary: "Idempotency tokens of {{ $labels.group }} take {{ $value | humanizePercentage }} of their limit; at 100 % writes with a new one are refused, so raise max-token-bytes or shorten token-retention" }
      - alert: ActorsBacklogWaits
        expr: actors_backlog_age_seconds > 60
        labels: { severity: warning }
        annotations: { summary: "A message, timer or effect of {{ $labels.group }} has waited for {{ $value | humanizeDuration }}; see 'actors backlog'" }
      - alert: ActorsBacklogNeedsOperator
        expr: actors_backlog_items{list=~"paused|parked"} > 0
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.group }} has {{ $value }} {{ $labels.list }} items; see 'actors backlog'" }
      - alert: ActorsEffectsFail
        expr: actors_backlog_items{list="failing-effects"} > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $value }} effects of {{ $labels.group }} keep failing; see 'actors backlog'" }
      - alert: ActorsImportFails      # after the move from SQL, remove the import
        expr: max by (job, group) (actors_import_failing) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The import from SQL into {{ $labels.group }} fails; see 'actors status'" }
      - alert: ActorsSqlWrittenAfterSwitch
        expr: max by (job, group) (actors_import_diverged) > 0
        labels: { severity: critical }
        annotations: { summary: "SQL was written after the switch, and {{ $labels.group }} lacks those writes; stop the writer, send the commands of the newest rows again, and remove the import" }
      - alert: ActorsProjectionStalls # also for a handler that hangs, which is shown as running; not for a rebuild that gets further
        expr: >
          max by (job, projection) (actors_projection_failing) > 0
          or max by (job, projection) (actors_projection_lag_seconds > 60 and delta(actors_projection_lag_seconds[2m]) > 60)
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Projection {{ $labels.projection }} fails, is paused or falls behind; see 'actors projections'" }
      - alert: ActorsSlowCommits      # set it to what your callers bear
        expr: histogram_quantile(0.99, sum by (job, group, node, le) (rate(actors_commit_duration_seconds_bucket[5m]))) > 0.1
        labels: { severity: warning }
        annotations: { summary: "One of 100 writes of {{ $labels.group }} takes {{ $value | humanizeDuration }} or more; check the sync times and the load in 'actors status'" }
      - alert: ActorsReadsWithoutLease
        expr: max by (job, group) (actors_lease_held) == 0 and sum by (job, group) (rate(actors_commit_duration_seconds_count[1m])) > 0
        for: 10s
        labels: { severity: warning }
        annotations: { summary: "No replica of {{ $labels.group }} holds its lease: reads are as slow as with reads = barrier; check the network, and the sync times and the load in 'actors status'" }

      # What costs elections, and members
      - alert: ActorsElections
        expr: increase(actors_elections_total[10m]) > 3
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.node }} asks for elections of {{ $labels.group }} again and again; find the node, disk or network that stalls, or raise election-timeout" }
      - alert: ActorsKicks
        expr: increase(actors_kicks_total[5m]) > 0 or (actors_kicks_total > 0 unless actors_kicks_total offset 5m)
        labels: { severity: info }
        annotations: { summary: "{{ $labels.node }} proposed to leave a member out of {{ $labels.group }}; unless a node restarts, find what stalls, or raise kick-after" }
      - alert: ActorsMemberLags       # a member that lags is left out after kick-after under commit = all
        expr: actors_member_lag > 0 and delta(actors_member_lag[1m]) > 0
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.member }} falls further behind in {{ $labels.group }}; check its network, and its sync time and load in 'actors status'" }
      - alert: ActorsSilence          # half of election-timeout
        expr: histogram_quantile(0.99, sum by (job, group, node, le) (rate(actors_heartbeat_silence_seconds_bucket[5m]))) > 0.15
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.node }} hears too little of the primary of {{ $labels.group }}, which will cost elections; find the node or network that stalls, or raise election-timeout" }
      - alert: ActorsSlowDisk         # a third of election-timeout
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(actors_store_sync_duration_seconds_bucket[5m]))) > 0.1
        labels: { severity: warning }
        annotations: { summary: "The disk of {{ $labels.instance }} is slow; 'actors status' says what helps" }
      - alert: ActorsRefusedMessages
        expr: rate(actors_broadcast_refused_total[2m]) > 0.1 or rate(actors_delivery_refused_total[2m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} keeps refusing messages ({{ $labels.reason }}): compare the settings of the nodes, and look the reason up in docs/operate/telemetry.md" }
