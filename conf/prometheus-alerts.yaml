# Alert rules for Prometheus, over what every node tells at /metrics. They take for granted that the job of the
# scrape is called kvd; docs/TROUBLESHOOTING.md, "Alerts", says what to do about each.
groups:
  - name: kvd
    rules:
      - alert: KvdNobodyServes
        # Also true when no node answers: a sum over nothing would be nothing, and silent.
        # A leader that the others follow, and whose front process does not answer, is left to KvdNodeDown.
        expr: >-
          absent(kvd_is_serving{job="kvd"} == 1)
          unless on () (kvd_has_leader{job="kvd"} == 1 unless on () kvd_is_leader{job="kvd"} == 1)
        # At least the time between two scrapes: the leader before and the one after a change are asked at different times.
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No leader with a quorum behind it; writes and linearizable reads fail
      - alert: KvdNodeDown
        expr: up{job="kvd"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer; kvadm status tells whether the member is lost or only its front process"
      - alert: KvdAlarm
        expr: kvd_alarms{job="kvd"} > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has something to tell: kvadm doctor"
      - alert: KvdDamagedSlots
        expr: kvd_log_damaged_slots{job="kvd"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot read {{ $value }} slots of its log: look at its disk"
      - alert: KvdSlowDisk
        expr: rate(kvd_log_commit_seconds_total{job="kvd"}[5m]) / rate(kvd_log_commits_total{job="kvd"}[5m]) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} to commit"
      - alert: KvdManyElections
        # The counts of a node begin again when it restarts; the ballots of a cluster only rise.
        expr: >-
          sum(increase(kvd_events_total{job="kvd",event="became_leader"}[15m])) > 4
          or max(changes(kvd_ballot_round{job="kvd"}[15m])) > 4
        labels: { severity: warning }
        annotations:
          summary: The leader changes again and again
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
          summary: "{{ $labels.instance }} loses {{ $value | humanizePercentage }} of its packets to {{ $labels.peer }}"
      - alert: KvdRestartsAgainAndAgain
        expr: increase(kvd_starts_total{job="kvd"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} was started {{ $value }} times in half an hour"
      - alert: KvdCertificateExpires
        expr: >-
          kvd_certificate_expiry_seconds{job="kvd",of=~"node|client"} - time() < 30 * 86400
          or kvd_certificate_expiry_seconds{job="kvd",of="authority"} - time() < 90 * 86400
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the {{ $labels.of }}'s certificate expires soon, or has expired"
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
          summary: "A node has no certificate, or one from another authority than the others"
      - alert: KvdBackupLate
        expr: time() - max by (backup) (kvd_backup_until_seconds{job="kvd"}) > 30 * 60
        labels: { severity: warning }
        annotations:
          summary: "The backup {{ $labels.backup }} is {{ $value | humanizeDuration }} old"
      - alert: KvdBackupTooOld
        # The rule looks back, so that it also fires for a cluster that was restored. It is silent where none was ever made.
        expr: time() - max(max_over_time(kvd_backup_time_seconds{job="kvd"}[7d])) > 30 * 60
        labels: { severity: warning }
        annotations:
          summary: "The last good backup is {{ $value | humanizeDuration }} old"
      - alert: KvdEtcdDoorEnds
        expr: increase(kvd_etcd_restarts_total{job="kvd"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "The etcd door of {{ $labels.instance }} keeps ending, or cannot start"
      - alert: KvdFrontEnds
        expr: increase(kvd_front_restarts_total{job="kvd"}[30m]) > 3 unless kvd_etcd_restarts_total{job="kvd"}
        labels: { severity: warning }
        annotations:
          summary: "The HTTP interface of {{ $labels.instance }} keeps ending"
      - alert: KvdFewDescriptors
        expr: >-
          kvd_front_open_fds{job="kvd"} / kvd_front_max_fds{job="kvd"} > 0.8
          or process_open_fds{job="kvd"} / process_max_fds{job="kvd"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
