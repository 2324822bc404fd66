# For `promtool test rules`: series as Prometheus records them, and the alerts that fire. `stale` is what a scrape that
# fails leaves behind.
rule_files: [../../../conf/prometheus-alerts.yaml]
evaluation_interval: 1m
tests:
  - name: all nodes go down
    interval: 1m
    input_series:
      - { series: 'up{job="kvd",instance="n1"}', values: 1x4 0x10 }
      - { series: 'up{job="kvd",instance="n2"}', values: 1x4 0x10 }
      - { series: 'kvd_is_serving{job="kvd",instance="n1"}', values: 1x4 stale }
      - { series: 'kvd_is_serving{job="kvd",instance="n2"}', values: 0x4 stale }
    alert_rule_test:
      - { alertname: KvdNobodyServes, eval_time: 4m }
      - alertname: KvdNobodyServes
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: kvd, severity: critical }
            exp_annotations: { summary: No leader has a quorum; writes and linearizable reads fail, runbook_url: "file:///usr/share/doc/kvd/guides/respond-to-alerts.md" }
      - alertname: KvdNodeDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: { job: kvd, instance: n1, severity: warning }
            exp_annotations: { summary: n1 is unreachable; run kvadm status to see whether the node or only its gateway process is down }
          - exp_labels: { job: kvd, instance: n2, severity: warning }
            exp_annotations: { summary: n2 is unreachable; run kvadm status to see whether the node or only its gateway process is down }

  - name: no node has ever answered
    interval: 1m
    input_series:
      - { series: 'up{job="kvd",instance="n1"}', values: 0x10 }
    alert_rule_test:
      - alertname: KvdNobodyServes
        eval_time: 2m
        exp_alerts:
          - exp_labels: { job: kvd, severity: critical }
            exp_annotations: { summary: No leader has a quorum; writes and linearizable reads fail, runbook_url: "file:///usr/share/doc/kvd/guides/respond-to-alerts.md" }

  - name: the nodes answer, and none leads
    interval: 1m
    input_series:
      - { series: 'kvd_is_serving{job="kvd",instance="n1"}', values: 1x4 0x10 }
      - { series: 'kvd_is_serving{job="kvd",instance="n2"}', values: 0x14 }
    alert_rule_test:
      - alertname: KvdNobodyServes
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: kvd, severity: critical }
            exp_annotations: { summary: No leader has a quorum; writes and linearizable reads fail, runbook_url: "file:///usr/share/doc/kvd/guides/respond-to-alerts.md" }

  - name: the leader changes once, between the scrapes of two nodes
    interval: 30s
    input_series:
      - { series: 'kvd_is_serving{job="kvd",instance="n1"}', values: 1x4 0x10 }
      - { series: 'kvd_is_serving{job="kvd",instance="n2"}', values: 0x5 1x9 }
      - { series: 'kvd_ballot_round{job="kvd",instance="n1"}', values: 7x4 8x10 }
      - { series: 'kvd_events_total{job="kvd",instance="n2",event="became_leader"}', values: 0x4 1x10 }
    alert_rule_test:
      - { alertname: KvdNobodyServes, eval_time: 3m }
      - { alertname: KvdManyElections, eval_time: 5m }

  - name: nodes that lead, crash and start again, so that their counts never pass one
    interval: 1m
    input_series:
      - { series: 'kvd_ballot_round{job="kvd",instance="n1"}', values: 3 stale 5 5 stale 7 8 stale 10 11 }
      - { series: 'kvd_events_total{job="kvd",instance="n1",event="became_leader"}', values: 1 stale 1 1 stale 1 1 stale 1 1 }
    alert_rule_test:
      - alertname: KvdManyElections
        eval_time: 9m
        exp_alerts:
          - exp_labels: { job: kvd, severity: warning }
            exp_annotations: { summary: The leader is changing frequently }

  - name: rates at the default interval
    interval: 1m
    input_series:
      - { series: 'kvd_log_chosen_slot{job="kvd",instance="n1"}', values: 0+60x10 }
    promql_expr_test:
      - expr: rate(kvd_log_chosen_slot{job="kvd"}[5m])
        eval_time: 9m
        exp_samples: [{ labels: '{job="kvd",instance="n1"}', value: 1 }]

  - name: group 1 has no leader, and a member of group 2 is behind
    interval: 1m
    input_series:
      - { series: 'kvd_group_is_leader{job="kvd",instance="n1",group="1"}', values: 0x10 }
      - { series: 'kvd_group_is_leader{job="kvd",instance="n1",group="2"}', values: 0x10 }
      - { series: 'kvd_group_is_leader{job="kvd",instance="n2",group="2"}', values: 1x10 }
      - { series: 'kvd_group_chosen_slot{job="kvd",instance="n2",group="2"}', values: 20005x10 }
      - { series: 'kvd_group_applied_slot{job="kvd",instance="n1",group="2"}', values: 5x10 }
      - { series: 'kvd_group_applied_slot{job="kvd",instance="n1",group="1"}', values: 5x10 }
    alert_rule_test:
      - alertname: KvdGroupHasNoLeader
        eval_time: 9m
        exp_alerts:
          - exp_labels: { job: kvd, severity: critical, group: "1" }
            exp_annotations: { summary: Group 1 has no leader; requests for its shards fail, runbook_url: "file:///usr/share/doc/kvd/guides/respond-to-alerts.md" }
      - alertname: KvdGroupBehind
        eval_time: 9m
        exp_alerts:
          - exp_labels: { severity: warning, job: kvd, instance: n1, group: "2" }
            exp_annotations: { summary: n1 is 20000 slots behind in group 2 }

  - name: sixty days are enough for a node's certificate, and too few for its CA's
    interval: 1m
    input_series:
      - { series: 'kvd_certificate_expiry_seconds{job="kvd",instance="n1",of="node"}', values: 5184000x10 }
      - { series: 'kvd_certificate_expiry_seconds{job="kvd",instance="n1",of="authority"}', values: 5184000x10 }
      - { series: 'kvd_certificate_expiry_seconds{job="kvd",instance="n2",of="node"}', values: 86400x10 }
    alert_rule_test:
      - alertname: KvdCertificateExpires
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, job: kvd, instance: n1, of: authority }
            exp_annotations: { summary: "n1: the authority certificate expires soon or has expired" }
          - exp_labels: { severity: warning, job: kvd, instance: n2, of: node }
            exp_annotations: { summary: "n2: the node certificate expires soon or has expired" }

  - name: only the leader's gateway does not answer
    interval: 1m
    input_series:
      - { series: 'kvd_is_serving{job="kvd",instance="n1"}', values: 1x4 stale }
      - { series: 'kvd_is_leader{job="kvd",instance="n1"}', values: 1x4 stale }
      - { series: 'kvd_is_serving{job="kvd",instance="n2"}', values: 0x14 }
      - { series: 'kvd_has_leader{job="kvd",instance="n2"}', values: 1x9 0x4 }
    alert_rule_test:
      - { alertname: KvdNobodyServes, eval_time: 9m }
      - alertname: KvdNobodyServes
        eval_time: 12m
        exp_alerts:
          - exp_labels: { job: kvd, severity: critical }
            exp_annotations: { summary: No leader has a quorum; writes and linearizable reads fail, runbook_url: "file:///usr/share/doc/kvd/guides/respond-to-alerts.md" }

  - name: a gateway that keeps restarting raises one alert, with or without an etcd listener
    interval: 1m
    input_series:
      - { series: 'kvd_front_restarts_total{job="kvd",instance="n1"}', values: 0+2x10 }
      - { series: 'kvd_front_restarts_total{job="kvd",instance="n2"}', values: 0+2x10 }
      - { series: 'kvd_etcd_restarts_total{job="kvd",instance="n2"}', values: 0+2x10 }
    alert_rule_test:
      - alertname: KvdFrontEnds
        eval_time: 9m
        exp_alerts:
          - exp_labels: { severity: warning, job: kvd, instance: n1 }
            exp_annotations: { summary: The gateway process on n1 keeps restarting }

  - name: an etcd listener may exit once, but not again and again
    interval: 1m
    input_series:
      - { series: 'kvd_etcd_restarts_total{job="kvd",instance="n1"}', values: 0 1x9 }
      - { series: 'kvd_etcd_restarts_total{job="kvd",instance="n2"}', values: 0+2x10 }
    alert_rule_test:
      - alertname: KvdEtcdDoorEnds
        eval_time: 9m
        exp_alerts:
          - exp_labels: { severity: warning, job: kvd, instance: n2 }
            exp_annotations: { summary: "The etcd listener on n2 keeps restarting or cannot start" }

  - name: a backup may be half an hour old, and a restart of the nodes does not hide its age
    interval: 1m
    input_series:
      - { series: 'kvd_backup_time_seconds{job="kvd",instance="n1"}', values: 0 0 120 stale }
      - { series: 'kvd_backup_time_seconds{job="kvd",instance="n2"}', values: 0 stale }
    alert_rule_test:
      - alertname: KvdBackupTooOld
        eval_time: 32m
      - alertname: KvdBackupTooOld
        eval_time: 42m
        exp_alerts:
          - exp_labels: { job: kvd, severity: warning }
            exp_annotations: { summary: The last successful backup is 40m 0s old }

  - name: a living backup does not hide a dead one, until that is retired
    interval: 1m
    input_series:
      - { series: 'kvd_backup_until_seconds{job="kvd",instance="n1",backup="local"}', values: 0+60x50 }
      - { series: 'kvd_backup_until_seconds{job="kvd",instance="n2",backup="local"}', values: 0x50 }
      - { series: 'kvd_backup_until_seconds{job="kvd",instance="n1",backup="vault"}', values: 0x44 stale }
    alert_rule_test:
      - alertname: KvdBackupLate
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job: kvd, severity: warning, backup: vault }
            exp_annotations: { summary: The backup vault is 40m 0s old }
      - alertname: KvdBackupLate
        eval_time: 47m

  - name: a remote without an upload has no age
    interval: 1m
    input_series:
      - { series: 'kvd_backup_until_seconds{job="kvd",instance="n1",backup="remote"}', values: -1800000000x5 }
    alert_rule_test:
      - alertname: KvdBackupLate
        eval_time: 1m
        exp_alerts:
          - exp_labels: { job: kvd, severity: warning, backup: remote }
            exp_annotations: { summary: "The backup remote was never uploaded, or cannot be restored" }

  - name: a certificate must name its node's address, and come from the CA of the others
    interval: 1m
    input_series:
      - { series: 'kvd_certificate_fits_address{job="kvd",instance="n1"}', values: 1x20 }
      - { series: 'kvd_certificate_fits_address{job="kvd",instance="n2"}', values: 0x20 }
      - { series: 'kvd_certificate_checksum{job="kvd",instance="n1",of="authority"}', values: 5x20 }
      - { series: 'kvd_certificate_checksum{job="kvd",instance="n1",of="issuer"}', values: 7x20 }
      - { series: 'kvd_certificate_checksum{job="kvd",instance="n2",of="issuer"}', values: 0x10 7x10 }
    alert_rule_test:
      - alertname: KvdCertificateLacksAddress
        eval_time: 9m
        exp_alerts:
          - exp_labels: { severity: warning, job: kvd, instance: n2 }
            exp_annotations: { summary: The certificate of n2 is not valid for its address }
      - alertname: KvdCertificatesDiffer
        eval_time: 9m
        exp_alerts:
          - exp_labels: { job: kvd, severity: warning }
            exp_annotations: { summary: "A node has no certificate, or the node certificates come from different CAs" }
      - alertname: KvdCertificatesDiffer
        eval_time: 19m

  - name: an isolated node is not a lost quorum until the others are gone, and a joining member pages nobody
    interval: 1m
    input_series:
      - { series: 'kvd_is_serving{job="kvd",instance="n1"}', values: 1x4 stale }
      - { series: 'kvd_is_serving{job="kvd",instance="n2"}', values: 0x10 }
      - { series: 'kvd_health_outage{job="kvd",instance="n1",cause="disk_full",group="0"}', values: 1x4 stale }
      - { series: 'kvd_health_outage{job="kvd",instance="n2",cause="no_quorum",group="0"}', values: 1x10 }
      - { series: 'kvd_health_read_failure{job="kvd",instance="n2",cause="cut_off",role="voter"}', values: 1x10 }
      - { series: 'kvd_health_read_failure{job="kvd",instance="n4",cause="behind",role="learner"}', values: 1x10 }
    promql_expr_test:
      - expr: count by (alertname, cause) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="KvdMemberServesNoReads",cause="cut_off"}', value: 1 }
          - { labels: '{alertname="KvdWritesRefused",cause="disk_full"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="KvdNobodyServes"}', value: 1 }
          - { labels: '{alertname="KvdQuorumLost"}', value: 1 }

  - name: a frozen member is reported once, by the others
    interval: 1m
    input_series:
      - { series: 'kvd_cluster_alarms{job="kvd",instance="n1",member="n3",kind="unresponsive"}', values: 1x3 }
      - { series: 'kvd_cluster_alarms{job="kvd",instance="n2",member="n3",kind="unresponsive"}', values: 1x3 }
      - { series: 'kvd_cluster_alarms{job="kvd",instance="n2",member="n1",kind="disk_full"}', values: 1x3 }
    promql_expr_test:
      - expr: count by (member) (ALERTS{alertname="KvdMemberUnresponsive"})
        eval_time: 2m
        exp_samples:
          - { labels: '{member="n3"}', value: 1 }

  - name: other exporters raise no alert, even if their job is named after kvd and they start late
    interval: 1m
    input_series:
      - { series: 'kvd_is_serving{job="kvd",instance="n1"}', values: 1x10 }
      - { series: 'up{job="kvd-hosts",instance="n1"}', values: 0 1x3 0x6 }
      - { series: 'up{job="kvd-node-exporter",instance="n1"}', values: 0x10 }
      - { series: 'up{job="web",instance="n1"}', values: 0x10 }
      - { series: 'process_open_fds{job="web",instance="n1"}', values: 99x10 }
      - { series: 'process_max_fds{job="web",instance="n1"}', values: 100x10 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 9m }

  - name: no target is configured
    alert_rule_test:
      - alertname: KvdNobodyServes
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: No leader has a quorum; writes and linearizable reads fail, runbook_url: "file:///usr/share/doc/kvd/guides/respond-to-alerts.md" }
