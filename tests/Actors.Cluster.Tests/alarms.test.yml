# What fires, and when: promtool test rules alarms.test.yml
rule_files: [../../config/alarms.yml]
evaluation_interval: 15s
tests:
  - name: The first event is seen, and for five minutes only
    interval: 15s
    input_series:
      - { series: 'actors_lost_entries_total{group="cache",node="n2"}', values: '0x39 17x200' }     # from 10m on
      - { series: 'actors_kicks_total{group="cache",node="n2"}', values: '0x39 1x200' }
      - { series: 'actors_refusals_total{group="cache",node="n2"}', values: '0x39 1x200' }
      - { series: 'actors_broadcast_missed_total{group="cache"}', values: '0x39 1x200' }
      - { series: 'actors_http_problems_total{code="internal-error"}', values: '0x39 1x200' }
      - { series: 'actors_http_problems_total{code="key-not-found"}', values: '0x39 9x200' }
    promql_expr_test:
      - { expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 9m45s }
      - expr: *firing
        eval_time: 10m15s
        exp_samples: &events
          - { labels: '{alertname="ActorsLostEntries"}', value: 1 }
          - { labels: '{alertname="ActorsKicks"}', value: 1 }
          - { labels: '{alertname="ActorsRefusals"}', value: 1 }
          - { labels: '{alertname="ActorsBroadcastMissed"}', value: 1 }
          - { labels: '{alertname="ActorsInternalError"}', value: 1 }
      - { expr: *firing, eval_time: 14m, exp_samples: *events }
      - { expr: *firing, eval_time: 16m }

  - name: Replicas that differ raise one alarm, with the group and the index
    interval: 15s
    input_series:
      - { series: 'actors_replica_divergence{group="stock",node="n1"}', values: '0x3 12345678x80' }
      - { series: 'actors_cluster_stuck{kind="diverged",node="n1"}', values: '0x3 1x80' }
    promql_expr_test:
      - { expr: *firing, eval_time: 45s }
      - { expr: *firing, eval_time: 15m, exp_samples: [{ labels: '{alertname="ActorsReplicasDiffer"}', value: 1 }] }
    alert_rule_test:
      - alertname: ActorsReplicasDiffer
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: critical, group: stock, node: n1 }
            exp_annotations:
              summary: "The replicas of stock differ at index 12345678; run 'actors verify', then 'actors replace-state'"

  - name: An event before the first scrape of a node is seen as well, and a restart of the node is none
    interval: 15s
    input_series:
      - { series: 'actors_lost_entries_total{group="cache",node="n2"}', values: '_x39 17x40 0x100' }
    promql_expr_test:
      - { expr: *firing, eval_time: 10m15s, exp_samples: [{ labels: '{alertname="ActorsLostEntries"}', value: 1 }] }
      - { expr: *firing, eval_time: 16m }
      - { expr: *firing, eval_time: 21m }

  - name: A group without primary, a chain with its head, a replica that does not get further
    interval: 15s
    input_series:
      - { series: 'actors_replica_role{group="cache",node="n1"}', values: '4x20 5x100' }       # from 5m on
      - { series: 'actors_replica_role{group="cache",node="n2"}', values: '2x20 3x100' }
      - { series: 'actors_replica_role{group="ledger",node="n1"}', values: '6x120' }
      - { series: 'actors_replica_role{group="ledger",node="n2"}', values: '8x120' }
    promql_expr_test:
      - { expr: *firing, eval_time: 5m }
      - expr: *firing
        eval_time: 6m
        exp_samples: &without
          - { labels: '{alertname="ActorsNoPrimary"}', value: 1 }
          - { labels: '{alertname="ActorsOutOfService"}', value: 1 }
      - { expr: 'count by (alertname, group, node) (ALERTS{alertname="ActorsReplicaNotServing", alertstate="firing"})', eval_time: 16m, exp_samples: [{ labels: '{alertname="ActorsReplicaNotServing", group="cache", node="n2"}', value: 1 }] }

  - name: Loads and delays above their limits
    interval: 15s
    input_series:
      - { series: 'actors_queue_entries{group="cache",node="n1"}', values: '10x20 6000x40' }   # from 5m on
      - { series: 'actors_tokens_usage{group="cache",node="n1"}', values: '0.5x20 0.9x40' }
      - { series: 'actors_backlog_age_seconds{group="cache",node="n1"}', values: '1x20 61+15x40' }
      - { series: 'actors_backlog_items{group="cache",node="n1",list="timers"}', values: '9x60' }
      - { series: 'actors_backlog_items{group="cache",node="n1",list="parked"}', values: '0x20 1x40' }
      - { series: 'actors_backlog_items{group="cache",node="n1",list="failing-effects"}', values: '0x20 1x40' }
      - { series: 'actors_member_lag{group="cache",node="n1",member="n3"}', values: '0x20 100+100x40' }
      - { series: 'actors_elections_total{group="cache",node="n1"}', values: '1x20 2+1x5 8x34' }
      - { series: 'actors_lease_held{group="cache",node="n1"}', values: '1x20 0x40' }
      - { series: 'actors_certificate_remaining_seconds{node="n1"}', values: '2592300-15x60' }   # below 30 days from 5m on
      - { series: 'actors_broadcast_refused_total{group="news",reason="malformed"}', values: '0+15x60' }
      - { series: 'actors_commit_duration_seconds_bucket{group="cache",node="n1",le="0.1"}', values: '0+100x20 2000x40' }
      - { series: 'actors_commit_duration_seconds_bucket{group="cache",node="n1",le="0.2"}', values: '0+100x60' }
      - { series: 'actors_commit_duration_seconds_bucket{group="cache",node="n1",le="+Inf"}', values: '0+100x60' }
      - { series: 'actors_commit_duration_seconds_count{group="cache",node="n1"}', values: '0+100x60' }
      - { series: 'actors_heartbeat_silence_seconds_bucket{group="cache",node="n1",le="0.1"}', values: '0+100x20 2000x40' }
      - { series: 'actors_heartbeat_silence_seconds_bucket{group="cache",node="n1",le="0.2"}', values: '0+100x60' }
      - { series: 'actors_heartbeat_silence_seconds_bucket{group="cache",node="n1",le="+Inf"}', values: '0+100x60' }
      - { series: 'actors_store_sync_duration_seconds_bucket{le="0.1"}', values: '0+100x20 2000x40' }
      - { series: 'actors_store_sync_duration_seconds_bucket{le="0.2"}', values: '0+100x60' }
      - { series: 'actors_store_sync_duration_seconds_bucket{le="+Inf"}', values: '0+100x60' }
    promql_expr_test:
      - { expr: *firing, eval_time: 5m }
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="ActorsQueueHalfFull"}', value: 1 }
          - { labels: '{alertname="ActorsTokensFill"}', value: 1 }
          - { labels: '{alertname="ActorsBacklogWaits"}', value: 1 }
          - { labels: '{alertname="ActorsBacklogNeedsOperator"}', value: 1 }
          - { labels: '{alertname="ActorsEffectsFail"}', value: 1 }
          - { labels: '{alertname="ActorsMemberLags"}', value: 1 }
          - { labels: '{alertname="ActorsElections"}', value: 1 }
          - { labels: '{alertname="ActorsReadsWithoutLease"}', value: 1 }
          - { labels: '{alertname="ActorsCertificateExpires"}', value: 1 }
          - { labels: '{alertname="ActorsRefusedMessages"}', value: 1 }
          - { labels: '{alertname="ActorsSlowCommits"}', value: 1 }
          - { labels: '{alertname="ActorsSilence"}', value: 1 }
          - { labels: '{alertname="ActorsSlowDisk"}', value: 1 }

  - name: a restarted edge misses broadcasts without an alarm
    interval: 15s
    input_series:
      - series: 'actors_broadcast_missed_total{group="edges",instance="e1"}'
        values: '0 0 7 7 7'
    alert_rule_test:
      - { eval_time: 1m, alertname: ActorsBroadcastMissed, exp_alerts: [] }

  - name: refusals during a rolling restart raise no alarm after they have ended
    interval: 15s
    input_series:
      - series: 'actors_broadcast_refused_total{reason="an unknown group"}'
        values: '0+75x20 1500x40'
    alert_rule_test:
      - { eval_time: 12m, alertname: ActorsRefusedMessages, exp_alerts: [] }

  - name: A group without a spare member, a stuck group and a stuck hand-over are seen when they last
    interval: 15s
    input_series:
      - { series: 'actors_cluster_survives{node="n1"}', values: 'NaN+0x100' }
      - { series: 'actors_cluster_survives{node="n2"}', values: '0x47 -1x60' }                  # stuck from 12m on
      - { series: 'actors_cluster_stuck{node="n2",kind="no-quorum"}', values: '0x47 2x60' }
      - { series: 'actors_cluster_stuck{node="n2",kind="hand-over"}', values: '0x47 1x60' }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m }
      - { expr: *firing, eval_time: 11m, exp_samples: [{ labels: '{alertname="ActorsNoSpareMember"}', value: 1 }] }
      - { expr: *firing, eval_time: 15m, exp_samples: [&stuck { labels: '{alertname="ActorsGroupStuck"}', value: 1 }] }
      - { expr: *firing, eval_time: 23m, exp_samples: [*stuck, { labels: '{alertname="ActorsClusterWaits"}', value: 1 }] }

  - name: A backup is overdue after two intervals, but not without a schedule or at one node that is behind
    interval: 1m
    input_series:
      - { series: 'actors_backup_age_seconds{job="a",node="n1"}', values: '0+60x200' }
      - { series: 'actors_backup_age_seconds{job="a",node="n2"}', values: '-1x200' }
      - { series: 'actors_backup_interval_seconds{job="a",node="n1"}', values: '3600x200' }
      - { series: 'actors_backup_age_seconds{job="b",node="n1"}', values: '-1x50 9000x150' }
      - { series: 'actors_backup_interval_seconds{job="b",node="n1"}', values: '0x200' }
    promql_expr_test:
      - { expr: *firing, eval_time: 45m }
      - { expr: *firing, eval_time: 145m }
      - { expr: *firing, eval_time: 155m, exp_samples: [&overdue { labels: '{alertname="ActorsBackupOverdue"}', value: 1 }] }

  - name: A schedule that has never succeeded, a failed backup and an awaited restore are seen when they last
    interval: 1m
    input_series:
      - { series: 'actors_backup_age_seconds{node="n1"}', values: '-1x100' }
      - { series: 'actors_backup_interval_seconds{node="n1"}', values: '86400x100' }
      - { series: 'actors_backup_failed{node="n1"}', values: '0x40 1x60' }
      - { series: 'actors_restore_awaited{node="n1"}', values: '0x40 1x60' }
    promql_expr_test:
      - { expr: *firing, eval_time: 25m }
      - { expr: *firing, eval_time: 35m, exp_samples: [*overdue] }
      - expr: *firing
        eval_time: 75m
        exp_samples:
          - *overdue
          - { labels: '{alertname="ActorsBackupFails"}', value: 1 }
          - { labels: '{alertname="ActorsRestoreAwaited"}', value: 1 }

  - name: Increments that stop are seen, but not one that is late, or a cluster without them
    interval: 1m
    input_series:
      - { series: 'actors_backup_point_age_seconds{job="shop",node="n1"}', values: '30x5 30+60x6 30x5 30+60x20' }
      - { series: 'actors_backup_point_interval_seconds{job="shop",node="n1"}', values: '60x40' }
      - { series: 'actors_backup_point_age_seconds{job="plain",node="n1"}', values: '9000x40' }
      - { series: 'actors_backup_point_interval_seconds{job="plain",node="n1"}', values: '0x40' }
    promql_expr_test:
      - { expr: *firing, eval_time: 12m }
      - { expr: *firing, eval_time: 32m, exp_samples: [{ labels: '{alertname="ActorsRestorePointOld"}', value: 1 }] }

  - name: The backups of a twin are seen at once
    interval: 1m
    input_series:
      - { series: 'actors_backup_twin{node="n1"}', values: '0x4 1x5' }
    promql_expr_test:
      - { expr: *firing, eval_time: 3m }
      - { expr: *firing, eval_time: 6m, exp_samples: [{ labels: '{alertname="ActorsBackupTwin"}', value: 1 }] }

  - name: An erasure that misses its bound is seen at once
    interval: 1m
    input_series:
      - { series: 'actors_erasure_overdue_seconds{node="n1"}', values: '0x4 30+60x5' }
    promql_expr_test:
      - { expr: *firing, eval_time: 3m }
      - { expr: *firing, eval_time: 6m, exp_samples: [{ labels: '{alertname="ActorsErasureOverdue"}', value: 1 }] }

  - name: A projection that hangs or fails is seen, but not one that catches up
    interval: 30s
    input_series:
      - { series: 'actors_projection_lag_seconds{projection="rebuilt"}', values: '90000-600x100' }
      - { series: 'actors_projection_lag_seconds{projection="hangs"}', values: '0x20 30+30x20 0x60' }
      - { series: 'actors_projection_failing{projection="fails"}', values: '0x60 1x40' }
    promql_expr_test:
      - { expr: *firing, eval_time: 14m }
      - { expr: *firing, eval_time: 19m, exp_samples: [&stalls { labels: '{alertname="ActorsProjectionStalls"}', value: 1 }] }
      - { expr: *firing, eval_time: 30m }
      - { expr: *firing, eval_time: 40m, exp_samples: [*stalls] }

  - name: An import that keeps failing is seen, and a write to SQL after the switch at once
    interval: 1m
    input_series:
      - { series: 'actors_import_failing{group="persistence"}', values: '1x2 0x5 1x10 0x20' }
      - { series: 'actors_import_diverged{group="persistence"}', values: '0x30 1x9' }
    promql_expr_test:
      - { expr: *firing, eval_time: 2m }
      - { expr: *firing, eval_time: 16m, exp_samples: [{ labels: '{alertname="ActorsImportFails"}', value: 1 }] }
      - { expr: *firing, eval_time: 32m, exp_samples: [{ labels: '{alertname="ActorsSqlWrittenAfterSwitch"}', value: 1 }] }

  - name: A disk that fills fast is seen hours before it is full
    interval: 1m
    input_series:
      - { series: 'actors_store_volume_size_bytes{node="n1"}', values: '1000x500' }
      - { series: 'actors_store_volume_reserve_bytes{node="n1"}', values: '100x500' }
      - { series: 'actors_store_volume_free_bytes{node="n1"}', values: '1000-2x500' }
    promql_expr_test:
      - { expr: *firing, eval_time: 240m }
      - { expr: *firing, eval_time: 260m, exp_samples: [&fills { labels: '{alertname="ActorsDiskFills"}', value: 1 }] }
      - { expr: *firing, eval_time: 455m, exp_samples: [*fills, { labels: '{alertname="ActorsDiskFull"}', value: 1 }] }

  - name: Little space is seen without growth, and damage at once
    interval: 1m
    input_series:
      - { series: 'actors_store_volume_size_bytes{node="n1"}', values: '1000x20' }
      - { series: 'actors_store_volume_reserve_bytes{node="n1"}', values: '100x20' }
      - { series: 'actors_store_volume_free_bytes{node="n1"}', values: '240x20' }
      - { series: 'actors_store_damaged{node="n1"}', values: '0x9 1x10' }
    promql_expr_test:
      - { expr: *firing, eval_time: 8m, exp_samples: [*fills] }
      - { expr: *firing, eval_time: 11m, exp_samples: [*fills, { labels: '{alertname="ActorsStoreDamaged"}', value: 1 }] }

  - name: A site's certificate raises an alarm in the last tenth of its time, at most 14 days ahead, and when it is missing
    interval: 1m
    input_series:
      - { series: 'actors_site_certificate_lifetime_seconds{host="late",instance="e1"}', values: '7776000x200' }       # 90 days
      - { series: 'actors_site_certificate_remaining_seconds{host="late",instance="e1"}', values: '781200-60x200' }    # 9 days at 60m
      - { series: 'actors_site_certificate_lifetime_seconds{host="late",instance="e2"}', values: '7776000x200' }
      - { series: 'actors_site_certificate_remaining_seconds{host="late",instance="e2"}', values: '7000000-60x200' }
      - { series: 'actors_site_certificate_lifetime_seconds{host="short",instance="e1"}', values: '576000x200' }       # 160 hours
      - { series: 'actors_site_certificate_remaining_seconds{host="short",instance="e1"}', values: '190000-60x200' }
      - { series: 'actors_site_certificate_lifetime_seconds{host="year",instance="e1"}', values: '31536000x200' }
      - { series: 'actors_site_certificate_remaining_seconds{host="year",instance="e1"}', values: '1728000-60x200' }   # 20 days
      - { series: 'actors_site_certificate_lifetime_seconds{host="new",instance="e1"}', values: '0x30 7776000x170' }
      - { series: 'actors_site_certificate_remaining_seconds{host="new",instance="e1"}', values: '0x30 7776000-60x170' }
      - { series: 'actors_site_certificate_lifetime_seconds{host="missing",instance="e1"}', values: '0x200' }
      - { series: 'actors_site_certificate_remaining_seconds{host="missing",instance="e1"}', values: '0x200' }
    promql_expr_test:
      - { expr: &hosts 'count by (alertname, host) (ALERTS{alertstate="firing"})', eval_time: 59m }
      - { expr: *hosts, eval_time: 119m, exp_samples: [&missing { labels: '{alertname="ActorsSiteCertificateExpires",host="missing"}', value: 1 }] }
      - { expr: *hosts, eval_time: 121m, exp_samples: [*missing, { labels: '{alertname="ActorsSiteCertificateExpires",host="late"}', value: 1 }] }

  - name: Orders that keep failing raise one alarm for all edges, and a single failure none
    interval: 1m
    input_series:
      - { series: 'actors_site_certificate_failures{host="wrong",instance="e1"}', values: '1 1 2x3 3x7 4x40' }
      - { series: 'actors_site_certificate_failures{host="wrong",instance="e2"}', values: '1 1 2x3 3x7 4x40' }
      - { series: 'actors_site_certificate_failures{host="once",instance="e1"}', values: '1 1 0x50' }
    promql_expr_test:
      - { expr: *hosts, eval_time: 29m }
      - { expr: *hosts, eval_time: 31m, exp_samples: [{ labels: '{alertname="ActorsSiteCertificateOrdersFail",host="wrong"}', value: 1 }] }

  - name: Traffic above its alarm raises one alarm for all edges, until the period ends
    interval: 1m
    input_series:
      - { series: 'actors_site_sent_bytes{distribution="d",period="day",instance="e1"}', values: '50x9 150x9 0x9' }
      - { series: 'actors_site_sent_bytes{distribution="d",period="day",instance="e2"}', values: '50x19 0x9' }
      - { series: 'actors_site_sent_bytes{distribution="d",period="month",instance="e1"}', values: '900x29' }
      - { series: 'actors_site_sent_alarm_bytes{distribution="d",period="day",instance="e1"}', values: '100x29' }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m }
      - { expr: *firing, eval_time: 11m, exp_samples: [{ labels: '{alertname="ActorsSiteTrafficHigh"}', value: 1 }] }
      - { expr: *firing, eval_time: 21m }

  - name: An eviction raises one alarm for all members that saw it, and a slow one a second alarm
    interval: 15s
    input_series:
      - { series: 'actors_failover_evictions_total{reason="ended",node="n2"}', values: '0x39 1x80' }      # from 10m on
      - { series: 'actors_failover_evictions_total{reason="ended",node="n3"}', values: '0x39 1x80' }
      - { series: 'actors_failover_evictions_total{reason="silent",node="n2"}', values: '0x79 1x40' }     # from 20m on
      - { series: 'actors_failover_eviction_duration_seconds{member="n1",reason="ended",node="n2"}', values: '_x40 1.8x60' }
      - { series: 'actors_failover_eviction_duration_seconds{member="n3",reason="silent",node="n2"}', values: '_x80 45x40' }
    promql_expr_test:
      - { expr: *firing, eval_time: 9m45s }
      - { expr: *firing, eval_time: 10m15s, exp_samples: [&evicted { labels: '{alertname="ActorsEviction"}', value: 1 }] }
      - { expr: *firing, eval_time: 16m }
      - { expr: *firing, eval_time: 21m, exp_samples: [*evicted, { labels: '{alertname="ActorsSlowFailover"}', value: 1 }] }

  - name: A lease that is missing for a minute raises an alarm, and a short pause or a member without fast failover none
    interval: 15s
    input_series:
      - { series: 'actors_failover_lease_held{node="n1"}', values: '1x3 0x1 1x13 0x20' }                  # for good from 5m on
      - { series: 'actors_failover_member_lease{member="n2",node="n3"}', values: '1x3 2x1 1x34' }
      - { series: 'actors_failover_member_lease{member="n4",node="n3"}', values: '4x40' }
      - { series: 'actors_failover_member_lease{member="10.0.0.9:4051",node="n3"}', values: '1x27 0x12' } # from 7m on
    promql_expr_test:
      - { expr: *firing, eval_time: 5m30s }
      - { expr: *firing, eval_time: 6m15s, exp_samples: [&paused { labels: '{alertname="ActorsEntitiesPause"}', value: 1 }] }
      - { expr: *firing, eval_time: 9m, exp_samples: [*paused, { labels: '{alertname="ActorsMemberWithoutLease"}', value: 1 }] }
