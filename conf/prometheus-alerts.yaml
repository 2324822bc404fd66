# Prometheus rules for kvd. For what to do about each alert, see docs/guides/respond-to-alerts.md.
#
# Alerts keep the labels of their targets, so one Prometheus can monitor several clusters. Two targets belong to the same
# cluster if their labels differ only in `instance`, or if they report the same cluster ID. The ID joins targets that have
# labels of their own, such as `pod` or `zone`.
groups:
  - name: kvd
    rules:
      # A job with kvd in its name may scrape something else, so it counts only until its target first responds.
      - record: kvd:up
        expr: >-
          up{job="kvd"}
          or (up and last_over_time(kvd_is_serving[7d]))
          or (up{job=~".*kvd.*",job!~".*exporter.*"} unless max_over_time(up{job=~".*kvd.*"}[7d]) == 1)
      # Outlasts an outage. Prometheus moves the ID to exported_cluster if the target has a cluster label.
      - record: kvd:last_identity
        expr: >-
          group by (job, instance, node, cluster_id)
          (label_join(last_over_time(kvd_info[7d]), "cluster_id", "", "cluster", "exported_cluster"))
      # A clone of a cluster has the same ID and node names, so only labels can tell the two apart.
      - record: kvd:identity
        expr: >-
          group by (job, instance, cluster_id) (label_join(kvd_info, "cluster_id", "", "cluster", "exported_cluster"))
          and on (job, instance) count by (job, instance) (kvd:up) == 1
          unless on (cluster_id) count by (cluster_id, node) (kvd:last_identity and on (job, instance) kvd:up) > 1
      # Followers vouch for a leader that cannot be scraped, or that was elected after its last scrape.
      - record: kvd:sees_leader
        expr: >-
          kvd_is_serving == 1
          or kvd_health_serves_reads == 1
          or (kvd_has_leader == 1 unless ignoring (instance) kvd_is_leader == 1 unless kvd_health_serves_reads == 0)
      # Service discovery may drop the targets of a failed cluster.
      - record: kvd:recent_target
        expr: kvd_is_serving or (last_over_time(kvd:up[1h]) unless (up unless kvd:up))
      # The last term excludes instance names that several clusters use.
      - record: kvd:cluster_has_leader
        expr: >-
          kvd:sees_leader
          or kvd:recent_target and on (job, instance)
          (kvd:last_identity and on (cluster_id) (kvd:identity and on (job, instance) kvd:sees_leader))
          unless on (job, instance)
          (count by (job, instance) (kvd:recent_target) > 1 and count by (job, instance) (kvd:last_identity) > 1)
      - record: kvd:group_is_leader
        expr: kvd_group_is_leader * on (job, instance) group_left (cluster_id) kvd:identity
      - record: kvd:certificate_checksum
        expr: kvd_certificate_checksum * on (job, instance) group_left (cluster_id) kvd:identity

      - alert: KvdNobodyServes
        expr: >-
          group without (instance) (kvd:recent_target unless ignoring (instance) kvd:cluster_has_leader)
          or absent(kvd:recent_target)
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No leader has a quorum; writes and linearizable reads fail
          runbook_url: file:///usr/share/doc/kvd/guides/respond-to-alerts.md
      - alert: KvdQuorumLost
        # An isolated node also sees no quorum, so its view counts only if no other node contradicts it.
        expr: >-
          max without (instance, cause) (kvd_health_outage{cause="no_quorum"}
          unless (kvd_health_outage{group="0"} and ignoring (instance, cause, group) kvd:cluster_has_leader)
          unless ignoring (cause, group, exported_group)
          (kvd_health_serves_reads and ignoring (instance) kvd_health_serves_reads == 1))
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Group {{ $labels.group }} has lost its quorum, because too many voters are down or disconnected; reads and writes fail"
          runbook_url: file:///usr/share/doc/kvd/guides/troubleshoot.md#a-node-is-unreachable
      - alert: KvdWritesRefused
        expr: max without (instance, group) (kvd_health_outage{cause=~"disk_full|quota_full|disk_stalled"})
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The cluster accepts no writes (cause: {{ $labels.cause }})"
          runbook_url: file:///usr/share/doc/kvd/guides/troubleshoot.md#a-disk-is-{{ if eq $labels.cause "disk_stalled" }}slow{{ else }}full{{ end }}
      - alert: KvdApiUnavailable
        expr: max without (instance) (kvd_health_serves_api) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No member serves the {{ $labels.api }} API; run kvadm status"
          runbook_url: file:///usr/share/doc/kvd/guides/respond-to-alerts.md
      - alert: KvdDiverged
        expr: >-
          group without (instance, member, kind, severity)
          (kvd_health_diverged == 1 or kvd_cluster_alarms{kind="disagreement"} > 0)
        labels: { severity: critical }
        annotations:
          summary: Members hold different writes in the same log slot; run kvadm doctor
          runbook_url: file:///usr/share/doc/kvd/guides/respond-to-alerts.md
      - alert: KvdFilesLost
        expr: max without (instance, kind) (kvd_cluster_alarms{kind="files_lost"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} has lost files that it needs to restart; save a snapshot before you stop it"
          runbook_url: file:///usr/share/doc/kvd/guides/respond-to-alerts.md
      - alert: KvdMemberServesNoReads
        # A new member is a learner until it has caught up.
        expr: >-
          kvd_health_read_failure
          unless kvd_health_read_failure{role="learner",cause=~"behind|state_lost"}
          and ignoring (instance, cause, role, exported_role) kvd:cluster_has_leader
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is running, but serves no reads (cause: {{ $labels.cause }})"
          runbook_url: file:///usr/share/doc/kvd/guides/respond-to-alerts.md
      - alert: KvdNoFaultTolerance
        expr: >-
          max without (instance) (kvd_health_tolerated_failures) == 0
          and max without (instance) (kvd_health_healthy) == 0
          and max without (instance) (kvd_health_serves_writes) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The cluster is degraded, and the next failure may cause an outage; run kvadm status
      - alert: KvdNodeDown
        expr: kvd:up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is unreachable; run kvadm status to see whether the node or only its gateway process is down"
      - alert: KvdListenerFailed
        expr: kvd_health_listener_failure
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not serve the {{ $labels.api }} API (cause: {{ $labels.cause }})"
      - alert: KvdMemberUnresponsive
        # A frozen node cannot be scraped, so the others report this alarm.
        expr: max without (instance, kind) (kvd_cluster_alarms{kind="unresponsive"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} stopped responding to another member; check its file system, host and network"
      - alert: KvdAlarm
        expr: kvd_alarms > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has an active alarm; run kvadm doctor"
      - alert: KvdDamagedSlots
        expr: kvd_log_damaged_slots > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot read {{ $value }} log slots; check its disk"
      - alert: KvdSlowDisk
        expr: rate(kvd_log_commit_seconds_total[5m]) / rate(kvd_log_commits_total[5m]) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} to commit"
      - alert: KvdManyElections
        # Node counters reset on restart, but ballots only increase.
        expr: >-
          sum without (instance, event) (increase(kvd_events_total{event="became_leader"}[15m])) > 4
          or max without (instance) (changes(kvd_ballot_round[15m])) > 4
        labels: { severity: warning }
        annotations:
          summary: The leader is changing frequently
      - alert: KvdBehind
        # A node that is cut off exports no lag. It is compared with samples older than its own.
        expr: >-
          (kvd_replication_lag_slots
          or max without (instance) (kvd_log_chosen_slot offset 1m) - ignoring (instance) group_right () kvd_applied_slot)
          > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} slots behind"
      - alert: KvdGroupHasNoLeader
        # The verdict names only the first group that fails. The second term finds the others.
        expr: >-
          max without (instance, cause) (kvd_health_outage{cause="no_leader",group!="0"})
          or max without (instance) (kvd_group_is_leader{group!="0"}
          unless on (job, instance, group) (kvd:group_is_leader and on (cluster_id, group) kvd:group_is_leader == 1)
          unless ignoring (group, exported_group)
          (kvd_health_serves_reads and ignoring (instance) (kvd_health_serves_reads == 1 and kvd_health_diverged))) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Group {{ $labels.group }} has no leader; requests for its shards fail"
          runbook_url: file:///usr/share/doc/kvd/guides/respond-to-alerts.md
      - alert: KvdGroupBehind
        expr: >-
          (kvd_group_replication_lag_slots{group!="0"}
          or max without (instance) (kvd_group_chosen_slot{group!="0"} offset 1m)
          - ignoring (instance) group_right () kvd_group_applied_slot)
          > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} slots behind in group {{ $labels.group }}"
      - alert: KvdLossyPath
        expr: kvd_peer_loss_ratio > 0.05 and ignoring (peer) kvd_is_leader == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is losing {{ $value | humanizePercentage }} of its packets to {{ $labels.peer }}"
      - alert: KvdRestartsAgainAndAgain
        expr: increase(kvd_starts_total[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $value }} times in 30 minutes"
      - alert: KvdCertificateExpires
        expr: >-
          kvd_certificate_expiry_seconds{of=~"node|client"} - time() < 30 * 86400
          or kvd_certificate_expiry_seconds{of="authority"} - time() < 90 * 86400
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the {{ $labels.of }} certificate expires soon or has expired"
      - alert: KvdCertificateLacksAddress
        expr: kvd_certificate_fits_address == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} is not valid for its address"
      - alert: KvdCertificatesDiffer
        expr: >-
          group without (instance, of, cluster_id)
          (min without (instance) (kvd_certificate_checksum) != max without (instance) (kvd_certificate_checksum)
          or kvd:certificate_checksum != on (cluster_id, of) group_left () max by (cluster_id, of) (kvd:certificate_checksum))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A node has no certificate, or the node certificates come from different CAs"
      - alert: KvdBackupLate
        expr: time() - max without (instance) (kvd_backup_until_seconds) > 30 * 60
        labels: { severity: warning }
        annotations:
          # A remote that has no upload yet, or cannot be restored, reports a time in 1970.
          summary: "The backup {{ $labels.backup }} {{ if gt $value 1e9 }}was never uploaded, or cannot be restored{{ else }}is {{ $value | humanizeDuration }} old{{ end }}"
      - alert: KvdBackupTooOld
        # The lookback makes the rule fire for a restored cluster too. It does not fire if no backup was ever taken,
        # or if the cluster is no longer scraped.
        expr: >-
          time() - max without (instance) (max_over_time(kvd_backup_time_seconds[7d])) > 30 * 60
          unless ignoring (instance) (last_over_time(kvd:up[7d]) unless ignoring (instance) kvd:up)
        labels: { severity: warning }
        annotations:
          summary: "The last successful backup is {{ $value | humanizeDuration }} old"
      - alert: KvdEtcdDoorEnds
        expr: increase(kvd_etcd_restarts_total[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "The etcd listener on {{ $labels.instance }} keeps restarting or cannot start"
      - alert: KvdFrontEnds
        expr: increase(kvd_front_restarts_total[30m]) > 3 unless kvd_etcd_restarts_total
        labels: { severity: warning }
        annotations:
          summary: "The gateway process on {{ $labels.instance }} keeps restarting"
      - alert: KvdFewDescriptors
        expr: >-
          kvd_front_open_fds / kvd_front_max_fds > 0.8
          or (process_open_fds and kvd:recent_target) / process_max_fds > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
