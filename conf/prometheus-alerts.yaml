# Prometheus alerting rules for kvd. They assume that the scrape job is named kvd.
# For what to do about each alert, see docs/guides/respond-to-alerts.md.
groups:
  - name: kvd
    rules:
      - alert: KvdNobodyServes
        # absent() also fires when no node responds, whereas a sum would return no series.
        # KvdNodeDown covers a working leader whose gateway process does not respond.
        expr: >-
          absent(kvd_is_serving{job="kvd"} == 1)
          unless on () (kvd_has_leader{job="kvd"} == 1 unless on () kvd_is_leader{job="kvd"} == 1)
        # Must be at least the scrape interval, because the old and the new leader are scraped at different times.
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No leader has a quorum; writes and linearizable reads fail
          runbook_url: file:///usr/share/doc/kvd/guides/respond-to-alerts.md
      - alert: KvdQuorumLost
        # An isolated node also sees no quorum, so its view counts only if no other node contradicts it.
        expr: >-
          max by (group) (kvd_health_outage{job="kvd",cause="no_quorum"}
          unless (kvd_health_outage{job="kvd",group="0"} and on () kvd_is_serving{job="kvd"} == 1))
          unless on () kvd_health_serves_reads{job="kvd"} == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Group {{ $labels.group }} has lost its quorum, because too many voters are down or disconnected; reads and writes fail"
          runbook_url: file:///usr/share/doc/kvd/guides/troubleshoot.md#a-node-is-unreachable
      - alert: KvdWritesRefused
        expr: max by (cause) (kvd_health_outage{job="kvd",cause=~"disk_full|quota_full|disk_stalled"})
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The cluster accepts no writes (cause: {{ $labels.cause }})"
          runbook_url: file:///usr/share/doc/kvd/guides/troubleshoot.md#a-disk-is-{{ if eq $labels.cause "disk_stalled" }}slow{{ else }}full{{ end }}
      - alert: KvdMemberServesNoReads
        # A new member is a learner until it has caught up.
        expr: >-
          kvd_health_read_failure{job="kvd"}
          unless kvd_health_read_failure{job="kvd",role="learner",cause=~"behind|state_lost"}
          and on () kvd_is_serving{job="kvd"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is running, but serves no reads (cause: {{ $labels.cause }})"
          runbook_url: file:///usr/share/doc/kvd/guides/respond-to-alerts.md
      - alert: KvdNoFaultTolerance
        expr: >-
          max(kvd_health_tolerated_failures{job="kvd"}) == 0
          and max(kvd_health_healthy{job="kvd"}) == 0 and max(kvd_health_serves_writes{job="kvd"}) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The cluster is degraded, and the next failure may cause an outage; run kvadm status
      - alert: KvdNodeDown
        expr: up{job="kvd"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is unreachable; run kvadm status to see whether the node or only its gateway process is down"
      - alert: KvdMemberUnresponsive
        # A frozen node cannot be scraped, so the others report this alarm.
        expr: max by (member) (kvd_cluster_alarms{job="kvd",kind="unresponsive"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} stopped responding to another member; check its file system, host and network"
      - alert: KvdAlarm
        expr: kvd_alarms{job="kvd"} > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has an active alarm; run kvadm doctor"
      - alert: KvdDamagedSlots
        expr: kvd_log_damaged_slots{job="kvd"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot read {{ $value }} log slots; check its disk"
      - alert: KvdSlowDisk
        expr: rate(kvd_log_commit_seconds_total{job="kvd"}[5m]) / rate(kvd_log_commits_total{job="kvd"}[5m]) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} to commit"
      - alert: KvdManyElections
        # Node counters reset on restart, but ballots only increase.
        expr: >-
          sum(increase(kvd_events_total{job="kvd",event="became_leader"}[15m])) > 4
          or max(changes(kvd_ballot_round{job="kvd"}[15m])) > 4
        labels: { severity: warning }
        annotations:
          summary: The leader is changing frequently
      - alert: KvdBehind
        expr: scalar(max(kvd_log_chosen_slot{job="kvd"})) - kvd_applied_slot{job="kvd"} > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} slots behind"
      - alert: KvdGroupHasNoLeader
        # A group whose members are all down has no series; KvdNodeDown fires for them.
        expr: max by (group) (kvd_group_is_leader{job="kvd",group!="0"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Group {{ $labels.group }} has no leader; requests for its shards fail"
          runbook_url: file:///usr/share/doc/kvd/guides/respond-to-alerts.md
      - alert: KvdGroupBehind
        expr: >-
          max by (group) (kvd_group_chosen_slot{job="kvd",group!="0"})
          - on (group) group_right () kvd_group_applied_slot{job="kvd"} > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} slots behind in group {{ $labels.group }}"
      - alert: KvdLossyPath
        expr: kvd_peer_loss_ratio{job="kvd"} > 0.05 and on (instance) kvd_is_leader{job="kvd"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is losing {{ $value | humanizePercentage }} of its packets to {{ $labels.peer }}"
      - alert: KvdRestartsAgainAndAgain
        expr: increase(kvd_starts_total{job="kvd"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $value }} times in 30 minutes"
      - alert: KvdCertificateExpires
        expr: >-
          kvd_certificate_expiry_seconds{job="kvd",of=~"node|client"} - time() < 30 * 86400
          or kvd_certificate_expiry_seconds{job="kvd",of="authority"} - time() < 90 * 86400
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the {{ $labels.of }} certificate expires soon or has expired"
      - alert: KvdCertificateLacksAddress
        expr: kvd_certificate_fits_address{job="kvd"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} is not valid for its address"
      - alert: KvdCertificatesDiffer
        expr: count(min by (of) (kvd_certificate_checksum{job="kvd"}) != max by (of) (kvd_certificate_checksum{job="kvd"}))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A node has no certificate, or the node certificates come from different CAs"
      - alert: KvdBackupLate
        expr: time() - max by (backup) (kvd_backup_until_seconds{job="kvd"}) > 30 * 60
        labels: { severity: warning }
        annotations:
          summary: "The backup {{ $labels.backup }} is {{ $value | humanizeDuration }} old"
      - alert: KvdBackupTooOld
        # The lookback makes the rule fire for a restored cluster too. It does not fire if no backup was ever taken.
        expr: time() - max(max_over_time(kvd_backup_time_seconds{job="kvd"}[7d])) > 30 * 60
        labels: { severity: warning }
        annotations:
          summary: "The last successful backup is {{ $value | humanizeDuration }} old"
      - alert: KvdEtcdDoorEnds
        expr: increase(kvd_etcd_restarts_total{job="kvd"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "The etcd listener on {{ $labels.instance }} keeps restarting or cannot start"
      - alert: KvdFrontEnds
        expr: increase(kvd_front_restarts_total{job="kvd"}[30m]) > 3 unless kvd_etcd_restarts_total{job="kvd"}
        labels: { severity: warning }
        annotations:
          summary: "The gateway process on {{ $labels.instance }} keeps restarting"
      - alert: KvdFewDescriptors
        expr: >-
          kvd_front_open_fds{job="kvd"} / kvd_front_max_fds{job="kvd"} > 0.8
          or process_open_fds{job="kvd"} / process_max_fds{job="kvd"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
