# promtool test rules journal.yml
rule_files:
  - ../rules/journal.yml

evaluation_interval: 15s

tests:
  - name: commits take 1 to 10 ms
    interval: 1m
    input_series:
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.01"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.03"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.05"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.075"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="+Inf"}'
        values: '0+1000x40'
    alert_rule_test:
      - alertname: RelayCommitSlow
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayCommitVerySlow
        eval_time: 20m
        exp_alerts: []

  - name: 'two in a hundred take 30 to 50 ms: a warning only'
    interval: 1m
    input_series:
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.01"}'
        values: '0+980x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.03"}'
        values: '0+980x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.05"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.075"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="+Inf"}'
        values: '0+1000x40'
    alert_rule_test:
      - alertname: RelayCommitSlow
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
            exp_annotations:
              summary: "Journal commit p99 is above 30 ms"
              description: "The p99 commit latency over the last 5 minutes is 40ms. Senders wait this long for a 202."
              runbook: "docs/operations.md#relaycommitslow"
      - alertname: RelayCommitVerySlow
        eval_time: 20m
        exp_alerts: []

  - name: two in a hundred take 50 to 75 ms
    interval: 1m
    input_series:
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.01"}'
        values: '0+980x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.03"}'
        values: '0+980x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.05"}'
        values: '0+980x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.075"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="+Inf"}'
        values: '0+1000x40'
    alert_rule_test:
      - alertname: RelayCommitSlow
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
            exp_annotations:
              summary: "Journal commit p99 is above 30 ms"
              description: "The p99 commit latency over the last 5 minutes is 62.5ms. Senders wait this long for a 202."
              runbook: "docs/operations.md#relaycommitslow"
      - alertname: RelayCommitVerySlow
        eval_time: 4m
        exp_alerts: []
      - alertname: RelayCommitVerySlow
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "Journal commit p99 is above 50 ms"
              description: "The p99 commit latency has been above 50 ms for 5 minutes and is now 62.5ms. Senders wait this long for a 202."
              runbook: "docs/operations.md#relaycommitveryslow"

  - name: 'nothing is committed: the quantile is NaN'
    interval: 1m
    input_series:
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.01"}'
        values: '0+0x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.03"}'
        values: '0+0x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.05"}'
        values: '0+0x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.075"}'
        values: '0+0x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="+Inf"}'
        values: '0+0x40'
    alert_rule_test:
      - alertname: RelayCommitSlow
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayCommitVerySlow
        eval_time: 20m
        exp_alerts: []

  - name: a gateway restart resets its counters
    interval: 1m
    input_series:
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.01"}'
        values: '50000+1000x10 0+1000x20'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.03"}'
        values: '50000+1000x10 0+1000x20'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.05"}'
        values: '50000+1000x10 0+1000x20'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.075"}'
        values: '50000+1000x10 0+1000x20'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="+Inf"}'
        values: '50000+1000x10 0+1000x20'
    alert_rule_test:
      - alertname: RelayCommitSlow
        eval_time: 12m
        exp_alerts: []
      - alertname: RelayCommitVerySlow
        eval_time: 20m
        exp_alerts: []

  - name: one installation is slow, and only it is named
    interval: 1m
    input_series:
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.01"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.03"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.05"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="0.075"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="g:8080", installation="compose", le="+Inf"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="host:8080", installation="host", le="0.01"}'
        values: '0+980x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="host:8080", installation="host", le="0.03"}'
        values: '0+980x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="host:8080", installation="host", le="0.05"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="host:8080", installation="host", le="0.075"}'
        values: '0+1000x40'
      - series: 'journal_commit_seconds_bucket{job="relay-gateway", instance="host:8080", installation="host", le="+Inf"}'
        values: '0+1000x40'
    alert_rule_test:
      - alertname: RelayCommitSlow
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: host
            exp_annotations:
              summary: "Journal commit p99 is above 30 ms"
              description: "The p99 commit latency over the last 5 minutes is 40ms. Senders wait this long for a 202."
              runbook: "docs/operations.md#relaycommitslow"

  - name: the database is down, and events keep coming
    interval: 15s
    input_series:
      - series: 'gateway_failures_total{job="relay-gateway", instance="g:8080", installation="compose", reason="database_unavailable"}'
        values: '0x20 5+5x40'
      - series: 'gateway_failures_total{job="relay-gateway", instance="g:8080", installation="compose", reason="internal"}'
        values: '0x60'
      - series: 'gateway_failures_total{job="relay-gateway", instance="g:8080", installation="compose", reason="draining"}'
        values: '0x20 5+5x40'
    alert_rule_test:
      - alertname: RelayEventsTurnedAway
        eval_time: 5m
        exp_alerts: []
      - alertname: RelayEventsTurnedAway
        eval_time: 8m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
              reason: database_unavailable
            exp_annotations:
              summary: "Gateways are failing to accept events: database_unavailable"
              description: "Gateways have returned 5xx (database_unavailable) for over a minute, 333.3m times per second. Accepted events are safe, but senders must retry the failed ones."
              runbook: "docs/operations.md#relayeventsturnedaway"

  - name: one event fails during a restart, and one with an error
    interval: 15s
    input_series:
      - series: 'gateway_failures_total{job="relay-gateway", instance="g:8080", installation="compose", reason="internal"}'
        values: '3x20 0x4 1x60'
      - series: 'gateway_failures_total{job="relay-gateway", instance="g:8080", installation="compose", reason="draining"}'
        values: '0x20 1x60'
    alert_rule_test:
      - alertname: RelayEventsTurnedAway
        eval_time: 5m30s
        exp_alerts: []
      - alertname: RelayEventsTurnedAway
        eval_time: 7m
        exp_alerts: []

  - name: a vendor source rejects one event
    interval: 1m
    input_series:
      - series: 'gateway_vendor_rejects_total{job="relay-gateway", instance="g:8080", installation="compose", provider="github"}'
        values: '0x5 1x65'
    alert_rule_test:
      - alertname: RelayVendorEventsRejected
        eval_time: 8m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
              provider: github
            exp_annotations:
              summary: "A github source rejected requests"
              description: "An ingest URL returned an error in the last hour. The event is lost unless the vendor resends it."
              runbook: "docs/operations.md#relayvendoreventsrejected"
      - alertname: RelayVendorEventsRejected
        eval_time: 70m
        exp_alerts: []

  - name: one client certificate is rejected, and later a producer keeps trying an expired one
    interval: 1m
    input_series:
      - series: 'gateway_rejects_total{job="relay-gateway", instance="g:8080", installation="compose", reason="certificate"}'
        values: '0x5 1x24 1+1x10 11x30'
      - series: 'gateway_rejects_total{job="relay-gateway", instance="g:8080", installation="compose", reason="credential"}'
        values: '0+10x70'
    alert_rule_test:
      - alertname: RelayClientCertificateRejected
        eval_time: 10m
        exp_alerts: []
      - alertname: RelayClientCertificateRejected
        eval_time: 40m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
            exp_annotations:
              summary: "Client certificates fail verification"
              description: "A producer may be locked out. The log event `client_certificate_rejected` has its address."
              runbook: "docs/operations.md#relayclientcertificaterejected"
      - alertname: RelayClientCertificateRejected
        eval_time: 60m
        exp_alerts: []

  - name: there are no gateway metrics
    interval: 15s
    input_series:
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '0x80'
    alert_rule_test:
      - alertname: RelayEventsTurnedAway
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayVendorEventsRejected
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayClientCertificateRejected
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayQuorumMissing
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayDurabilityLowered
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayDefaultPartitionUsed
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayPartitionsRunningOut
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayCommitSlow
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayCommitVerySlow
        eval_time: 15m
        exp_alerts: []

  - name: both standbys are gone
    interval: 15s
    input_series:
      - series: 'journal_quorum_failures_total{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '0x20 3+3x40'
      - series: 'gateway_failures_total{job="relay-gateway", instance="g:8080", installation="compose", reason="journal_quorum"}'
        values: '0x20 3+3x40'
    alert_rule_test:
      - alertname: RelayQuorumMissing
        eval_time: 5m
        exp_alerts: []
      - alertname: RelayQuorumMissing
        eval_time: 8m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "The quorum is not confirming journal writes"
              description: "For over a minute, 200m appends per second have not reached enough servers in time. Their senders received 503 journal_quorum."
              runbook: "docs/operations.md#relayquorummissing"
      - alertname: RelayEventsTurnedAway
        eval_time: 8m
        exp_alerts: []

  - name: one append was not confirmed in time, and a gateway restarts
    interval: 15s
    input_series:
      - series: 'journal_quorum_failures_total{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '7x20 8x20 0x40'
    alert_rule_test:
      - alertname: RelayQuorumMissing
        eval_time: 5m30s
        exp_alerts: []
      - alertname: RelayQuorumMissing
        eval_time: 10m30s
        exp_alerts: []

  - name: a gateway comes back with a smaller quorum
    interval: 1m
    input_series:
      - series: 'journal_durability{job="relay-gateway", instance="g:8080", installation="compose", what="confirmed"}'
        values: '2x20 1x40'
      - series: 'journal_durability{job="relay-gateway", instance="g:8080", installation="compose", what="of"}'
        values: '3x60'
    alert_rule_test:
      - alertname: RelayDurabilityLowered
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayDurabilityLowered
        eval_time: 30m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
              what: confirmed
            exp_annotations:
              summary: "Journal durability has decreased"
              description: "The number of copies (confirmed) has dropped to 1 within the last 6 hours. \"confirmed\" counts the copies that a 202 waits for, and \"of\" counts all copies that the primary lists."
              runbook: "docs/operations.md#relaydurabilitylowered"

  - name: 'a gateway starts: its durability is briefly unknown'
    interval: 1m
    input_series:
      - series: 'journal_durability{job="relay-gateway", instance="g:8080", installation="compose", what="confirmed"}'
        values: '2x20 _ 0 2x40'
      - series: 'journal_durability{job="relay-gateway", instance="g:8080", installation="compose", what="of"}'
        values: '3x20 _ 0 3x40'
    alert_rule_test:
      - alertname: RelayDurabilityLowered
        eval_time: 22m
        exp_alerts: []
      - alertname: RelayDurabilityLowered
        eval_time: 30m
        exp_alerts: []

  - name: durability increases
    interval: 1m
    input_series:
      - series: 'journal_durability{job="relay-gateway", instance="g:8080", installation="compose", what="confirmed"}'
        values: '1x20 2x40'
      - series: 'journal_durability{job="relay-gateway", instance="g:8080", installation="compose", what="of"}'
        values: '1x20 3x40'
    alert_rule_test:
      - alertname: RelayDurabilityLowered
        eval_time: 30m
        exp_alerts: []

  - name: attempts fall into the default partition
    interval: 1m
    input_series:
      - series: 'relay_attempt_default_partition_rows{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x5 12x10'
      - series: 'relay_journal_default_partition_rows{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x15'
    alert_rule_test:
      - alertname: RelayDefaultPartitionUsed
        eval_time: 5m
        exp_alerts: []
      - alertname: RelayDefaultPartitionUsed
        eval_time: 7m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
              table: delivery_attempts
            exp_annotations:
              summary: "delivery_attempts has rows in its default partition"
              description: "The default partition of delivery_attempts has 12 rows. Either partitions are no longer being created or a clock is off by days. These rows must be moved before their day's partition can be created."
              runbook: "docs/operations.md#relaydefaultpartitionused"

  - name: events fall into the default partition; another dispatcher reports nothing
    interval: 1m
    input_series:
      - series: 'relay_journal_default_partition_rows{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x5 1x10'
      - series: 'relay_journal_default_partition_rows{job="relay-dispatcher", instance="e:9091", installation="compose"}'
        values: '0x15'
      - series: 'relay_attempt_default_partition_rows{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x15'
    alert_rule_test:
      - alertname: RelayDefaultPartitionUsed
        eval_time: 7m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
              table: journal
            exp_annotations:
              summary: "journal has rows in its default partition"
              description: "The default partition of journal has 1 rows. Either partitions are no longer being created or a clock is off by days. These rows must be moved before their day's partition can be created."
              runbook: "docs/operations.md#relaydefaultpartitionused"

  - name: no partition has been made for a week
    interval: 1m
    input_series:
      - series: 'relay_partitions_ahead{job="relay-dispatcher", instance="d:9091", installation="compose", table="journal"}'
        values: '14x5 7x5 6x20'
      - series: 'relay_partitions_ahead{job="relay-dispatcher", instance="d:9091", installation="compose", table="delivery_attempts"}'
        values: '14x30'
      - series: 'relay_partitions_ahead{job="relay-dispatcher", instance="e:9091", installation="compose", table="journal"}'
        values: '0x30'
      - series: 'relay_partitions_ahead{job="relay-dispatcher", instance="e:9091", installation="compose", table="delivery_attempts"}'
        values: '0x30'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="reporter"}'
        values: '0+60x30'
    alert_rule_test:
      - alertname: RelayPartitionsRunningOut
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayPartitionsRunningOut
        eval_time: 23m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
              table: journal
            exp_annotations:
              summary: "journal has partitions for only 6 more days"
              description: "Relay normally keeps 14 daily partitions ahead and checks every minute. If they run out, new rows go to the default partition."
              runbook: "docs/operations.md#relaypartitionsrunningout"

  - name: no dispatcher reports because the database is down
    interval: 1m
    input_series:
      - series: 'relay_partitions_ahead{job="relay-dispatcher", instance="d:9091", installation="compose", table="journal"}'
        values: '14x5 0x30'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="reporter"}'
        values: '0+60x5 300x30'
    alert_rule_test:
      - alertname: RelayPartitionsRunningOut
        eval_time: 11m
        exp_alerts: []
      - alertname: RelayPartitionsRunningOut
        eval_time: 30m
        exp_alerts: []

  - name: a dispatcher starts, and reports a moment later
    interval: 1m
    input_series:
      - series: 'relay_partitions_ahead{job="relay-dispatcher", instance="d:9091", installation="compose", table="journal"}'
        values: '0 14x30'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="reporter"}'
        values: '0+60x30'
    alert_rule_test:
      - alertname: RelayPartitionsRunningOut
        eval_time: 0m
        exp_alerts: []
      - alertname: RelayPartitionsRunningOut
        eval_time: 15m
        exp_alerts: []

  - name: an external database, a healthy volume, one that fills within a week, and one that is nearly full
    interval: 1m
    input_series:
      - series: 'relay_disk_size_bytes{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '0x4 2147483648x14'
      - series: 'relay_disk_available_bytes{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '0x4 1073741824x9 1048576x4'
      - series: 'relay_disk_time_left_seconds{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '0x4 2592000x4 518400x4 2592000x4'
    alert_rule_test:
      - alertname: RelayDiskLow
        eval_time: 4m
        exp_alerts: []
      - alertname: RelayDiskLow
        eval_time: 9m
        exp_alerts: []
      - alertname: RelayDiskLow
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: warn, installation: compose}
            exp_annotations:
              summary: Disk space is running low
              description: "New events have 1GiB left on the embedded database's volume. After that, they get 503."
              runbook: "docs/operations.md#relaydisklow"
      - alertname: RelayDiskLow
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warn, installation: compose}
            exp_annotations:
              summary: Disk space is running low
              description: "New events have 1MiB left on the embedded database's volume. After that, they get 503."
              runbook: "docs/operations.md#relaydisklow"

  - name: a standby that restarts, and then stays away for eight hours
    interval: 1m
    input_series:
      - series: 'relay_redundancy_lost{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '0 1 0x7 1x480 0x9'
    alert_rule_test:
      - alertname: RelayRedundancyLost
        eval_time: 1m
        exp_alerts: []
      - alertname: RelayRedundancyLost
        eval_time: 480m
        exp_alerts:
          - exp_labels: {severity: warn, installation: compose}
            exp_annotations:
              summary: The database has no spare standby
              description: Too few standbys are streaming to survive another failure. `relay doctor` shows what to do.
              runbook: "docs/operations.md#relayredundancylost"
      - alertname: RelayRedundancyLost
        eval_time: 495m
        exp_alerts: []

  - name: a backup that succeeds on a retry, and then backups that keep failing
    interval: 1m
    input_series:
      - series: 'relay_backup_failing{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '1x9 0x9 1x40'
    alert_rule_test:
      - alertname: RelayBackupFailing
        eval_time: 35m
        exp_alerts: []
      - alertname: RelayBackupFailing
        eval_time: 55m
        exp_alerts:
          - exp_labels: {severity: warn, installation: compose}
            exp_annotations:
              summary: Daily backups are failing
              description: Backups have been failing, missing or stopped for 30 minutes. `relay doctor` shows why.
              runbook: "docs/operations.md#relaybackupfailing"

  - name: a first backup that takes 20 minutes, a recent one, and one that is three days old
    interval: 1m
    input_series:
      - series: 'relay_backup_age_seconds{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: 'Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf 90000x69 259200x70'
    alert_rule_test:
      - alertname: RelayBackupOverdue
        eval_time: 19m
        exp_alerts: []
      - alertname: RelayBackupOverdue
        eval_time: 85m
        exp_alerts: []
      - alertname: RelayBackupOverdue
        eval_time: 155m
        exp_alerts:
          - exp_labels: {severity: warn, installation: compose}
            exp_annotations:
              summary: There is no recent backup
              description: The database has no backup from the last two days.
              runbook: "docs/operations.md#relaybackupoverdue"

  - name: no backup metrics
    interval: 1m
    input_series: []
    alert_rule_test:
      - alertname: RelayRedundancyLost
        eval_time: 10m
        exp_alerts: []
      - alertname: RelayBackupFailing
        eval_time: 65m
        exp_alerts: []
      - alertname: RelayBackupOverdue
        eval_time: 65m
        exp_alerts: []

  - name: no disk metrics
    interval: 1m
    input_series: []
    alert_rule_test:
      - alertname: RelayDiskLow
        eval_time: 5m
        exp_alerts: []
