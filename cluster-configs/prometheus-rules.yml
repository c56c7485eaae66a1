# Alerts for a Martlet cluster. `page` alerts are urgent; `ticket` alerts can wait until the next working day.
# Each has a `runbook` in the manual, or an `action`.
groups:
  - name: martlet
    rules:
      - alert: MartletNodeDown
        expr: up{job="martlet"} < 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is unreachable. Another failure may make some conversations unavailable."
          runbook: docs/runbooks.md#a-node-is-down

      # To a node that is cut off, everything is unavailable. Its view counts only if all nodes are cut off.
      - alert: MartletChatsStopped
        expr: (max(martlet_partitions_unavailable unless on (instance) martlet_faults{kind="cut_off"} > 0) or max(martlet_partitions_unavailable)) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} partitions have no quorum, so their conversations are unavailable."
          runbook: docs/runbooks.md#a-node-is-down

      # The outages that MartletChatsStopped does not cover.
      - alert: MartletOutage
        expr: max(martlet_outage * (martlet_partitions_unavailable == bool 0)) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "Some messages cannot be delivered, although every partition has a quorum. Run martlet status."
          runbook: docs/runbooks.md#a-link-or-a-node-is-half-broken

      # As urgent as MartletNodeDown.
      - alert: MartletNodeCutOff
        expr: martlet_faults{kind="cut_off"} > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} runs, but reaches no majority. Another failure may make some conversations unavailable."
          runbook: docs/runbooks.md#a-link-or-a-node-is-half-broken

      - alert: MartletNodeSetAside
        expr: martlet_node_set_aside > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is set aside and leads no partitions. martlet status says why."
          runbook: docs/runbooks.md#a-link-or-a-node-is-half-broken

      - alert: MartletLinkDown
        expr: martlet_peer_link_up < 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "TCP does not work between {{ $labels.instance }} and {{ $labels.peer }}."
          runbook: docs/runbooks.md#a-link-or-a-node-is-half-broken

      - alert: MartletLinkFlaps
        expr: increase(martlet_peer_connections_total[15m]) > 10
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps reconnecting to {{ $labels.peer }}."
          runbook: docs/runbooks.md#a-link-or-a-node-is-half-broken

      - alert: MartletPeerUDPBlocked
        expr: martlet_peer_udp_up + (1 - martlet_peer_link_up) < 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} reaches {{ $labels.peer }} over TCP, but not over UDP."
          runbook: docs/runbooks.md#a-link-or-a-node-is-half-broken

      - alert: MartletPeerDNSFails
        expr: martlet_peer_dns_up < 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot resolve the address of {{ $labels.peer }}."
          runbook: docs/runbooks.md#a-link-or-a-node-is-half-broken

      # The faults that the alerts above do not cover.
      - alert: MartletFault
        expr: max by (kind) (martlet_faults{kind!~"cut_off|tcp|udp|dns|unreachable|probation"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The cluster has a fault of the kind {{ $labels.kind }}. martlet status names the node."
          runbook: docs/runbooks.md#a-link-or-a-node-is-half-broken

      # An hour leaves time for a rolling change.
      - alert: MartletSettingsDiffer
        expr: max(martlet_warnings{kind="settings_differ"}) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Shared settings have differed between nodes for an hour. martlet status names the keys and the nodes."
          runbook: docs/runbooks.md#settings-differ

      - alert: MartletRetentionPaused
        expr: max(martlet_warnings{kind="settings_unknown"}) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Old messages are not being deleted, because the settings of a member are not known."
          runbook: docs/runbooks.md#retention-is-paused

      - alert: MartletSeedsOutdated
        expr: max(martlet_warnings{kind="seeds"}) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "A node's seeds name no member, or the wrong port. martlet status names the node."
          runbook: docs/runbooks.md#seeds-name-no-member

      - alert: MartletPeerAddressWrong
        expr: max(martlet_warnings{kind="peer_address"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A node reaches its peers, but none reaches it at its advertise.peer."
          runbook: docs/runbooks.md#nobody-reaches-a-node

      - alert: MartletCertificateExpires
        expr: max(martlet_warnings{kind="certificate"}) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "A certificate expires soon, or has expired. martlet status names the file's key and the node."
          runbook: docs/runbooks.md#a-certificate-expires

      - alert: MartletErasureWaitsForClock
        expr: max(martlet_warnings{kind="clock"}) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Nothing is deleted by age, because a clock has jumped. martlet status names the node."
          runbook: docs/runbooks.md#a-clock-has-jumped

      - alert: MartletDiskFills
        expr: max(martlet_warnings{kind="disk"}) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "A disk refuses uploads, or will be full within two weeks. martlet status names the node."
          runbook: docs/runbooks.md#a-disk-is-filling

      # Leaves time for the retries of martlet-backup.service.
      - alert: MartletBackupFails
        expr: max(martlet_warnings{kind="backup"}) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "The last backup failed, or is too old. martlet status says which."
          runbook: docs/runbooks.md#a-backup-is-old-or-failing

      - alert: MartletErasedDataStays
        expr: max(martlet_warnings{kind="compaction"}) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Erased data has stayed on a disk for too long. martlet status names the node."
          runbook: docs/runbooks.md#erased-data-remains

      - alert: MartletBucketWrong
        expr: max(martlet_warnings{kind="bucket"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A node's bucket lacks the cluster's files, or has another owner. martlet status says which."
          runbook: docs/runbooks.md#the-bucket-is-wrong

      - alert: MartletAccountKeyRetires
        expr: max(martlet_warnings{kind="account_key"}) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Bots or hooks still use an account key that will soon be retired. martlet status names them."
          runbook: docs/runbooks.md#an-account-key-retires

      - alert: MartletPushFails
        expr: max(martlet_warnings{kind="push"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A push service refuses notifications, or has failed for ten minutes. martlet status says which and why."
          runbook: docs/runbooks.md#push-notifications-fail

      - alert: MartletTooFewCopies
        expr: max(martlet_partitions_below_replication_factor) > 0
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} partitions have been under-replicated for 20 minutes."
          action: "Restart or replace dead nodes, and add a node if too few remain."

      - alert: MartletMovesStuck
        expr: max(martlet_moves_stuck) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Partition moves have made no progress for 10 minutes, which holds up rebuilds and rebalancing."
          runbook: docs/runbooks.md#a-move-is-stuck

      # Clusters of one or two nodes cannot survive a failure, so they are left out.
      - alert: MartletNoSpareNode
        expr: min(martlet_survivable_node_failures and on () count(up{job="martlet"}) > 2) < 1
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "One more node failure could make conversations unavailable."
          action: "Restart or replace dead nodes, and add a node if too few remain."

      # So are clusters with fewer than three zones.
      - alert: MartletZoneLossNotSurvived
        expr: min by (zone) (martlet_survives_zone_loss and on () count(count by (zone) (martlet_survives_zone_loss)) > 2) < 1
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "Losing zone {{ $labels.zone }} would make conversations unavailable."
          action: "Restart or replace dead nodes, and add a node if too few remain."

      - alert: MartletDiskNearlyFull
        expr: martlet_disk_free_bytes < 8e9
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of free disk space. Uploads stop below 2.5 GiB, and messages below 2 GiB."
          runbook: docs/runbooks.md#a-disk-is-full

      - alert: MartletDiskFullInFourDays
        expr: predict_linear(martlet_disk_free_bytes[6h], 4 * 86400) < 2e9
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} will run out of disk space within four days at the current rate."
          runbook: docs/runbooks.md#a-disk-is-full

      - alert: MartletSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(martlet_fsync_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The p99 log sync time on {{ $labels.instance }} is {{ $value | humanizeDuration }}."
          action: "Replace the disk, or move other workloads."

      - alert: MartletSlowMessages
        expr: histogram_quantile(0.99, sum by (le) (rate(martlet_send_to_commit_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The p99 time to commit a message is {{ $value | humanizeDuration }}."
          action: "Check log sync times and load."

      - alert: MartletQueueNearlyFull
        expr: martlet_queue_depth / on (instance, queue) martlet_queue_limit > 0.8
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.queue }} of {{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit."
          action: "Check log sync times and load."

      - alert: MartletRestartsAgainAndAgain
        expr: resets(martlet_uptime_seconds[30m]) > 2
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has started {{ $value }} times in half an hour."
          action: "Read the node's log."

      - alert: MartletNetworkLosesPackets
        expr: increase(martlet_gossip_false_alarms_total[30m]) > 5
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} wrongly suspected live nodes {{ $value }} times in 30 minutes."
          action: "Check UDP on the peer port."

      - alert: MartletForeignGossip
        expr: increase(martlet_gossip_events_total{event="dropped_bad_seal"}[10m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is receiving gossip sealed with an unknown key."
          action: "Find out who sends gossip with a wrong key."

      - alert: MartletEventsBacklog
        expr: max(martlet_events_lag_seconds) > 600
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The oldest event for events.url has been waiting for {{ $value | humanizeDuration }}."
          action: "Check the receiver and the node's log."

      # 36 hours. Only the nodes that a backup reaches know of it; if none does, the time since the start counts.
      - alert: MartletBackupTooOld
        expr: (min(martlet_backup_age_seconds) or max(martlet_uptime_seconds)) > 129600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "No backup has finished for {{ $value | humanizeDuration }}."
          runbook: docs/runbooks.md#a-backup-is-old-or-failing

      # A node may find a loss before its first scrape, which increase() would miss.
      - alert: MartletFilesMissing
        expr: increase(martlet_media_missing_total[1h]) > 0 or (martlet_media_missing_total > 0 and martlet_uptime_seconds < 3600)
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has found uploaded files whose bytes are missing or damaged."
          runbook: docs/object-storage.md#missing-files

      - alert: MartletDeletionsStopped
        expr: martlet_media_deletions_stopped == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot prove that its cluster owns the bucket, so erased files stay there."
          runbook: docs/object-storage.md#the-buckets-owner
