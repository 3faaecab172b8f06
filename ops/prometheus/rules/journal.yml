# Alerts for the gateway (B1) and journal (B2) stages: ingest failures, commit latency and durability.
groups:
  - name: relay-journal
    rules:
      - record: relay:journal_commit_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (installation, le) (rate(journal_commit_seconds_bucket[5m])))

      - alert: RelayCommitSlow
        expr: relay:journal_commit_seconds:p99_5m > 0.03
        for: 1m
        labels:
          severity: warn
        annotations:
          summary: Journal commit p99 is above 30 ms
          description: >-
            The p99 commit latency over the last 5 minutes is {{ $value | humanizeDuration }}. Senders wait this long
            for a 202.
          runbook: docs/operations.md#relaycommitslow

      - alert: RelayCommitVerySlow
        expr: relay:journal_commit_seconds:p99_5m > 0.05
        for: 5m
        labels:
          severity: page
        annotations:
          summary: Journal commit p99 is above 50 ms
          description: >-
            The p99 commit latency has been above 50 ms for 5 minutes and is now {{ $value | humanizeDuration }}.
            Senders wait this long for a 202.
          runbook: docs/operations.md#relaycommitveryslow

      - alert: RelayEventsTurnedAway
        expr: >-
          sum by (installation, reason) (rate(gateway_failures_total{reason!~"draining|journal_quorum"}[1m])) > 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "Gateways are failing to accept events: {{ $labels.reason }}"
          description: >-
            Gateways have returned 5xx ({{ $labels.reason }}) for over a minute, {{ $value | humanize }} times per
            second. Accepted events are safe, but senders must retry the failed ones.
          runbook: docs/operations.md#relayeventsturnedaway

      - alert: RelayDiskLow
        # The size is 0 with an external database.
        expr: >-
          min by (installation) (
            relay_disk_available_bytes < clamp_max(relay_disk_size_bytes / 5, 5 * 1024 ^ 3)
            or (relay_disk_available_bytes and relay_disk_time_left_seconds < 7 * 86400 and relay_disk_size_bytes > 0)
          )
        for: 1m
        labels:
          severity: warn
        annotations:
          summary: Disk space is running low
          description: >-
            New events have {{ $value | humanize1024 }}B left on the embedded database's volume. After that, they get 503.
          runbook: docs/operations.md#relaydisklow

      - alert: RelayBackupFailing
        expr: max by (installation) (relay_backup_failing) > 0
        for: 30m
        labels:
          severity: warn
        annotations:
          summary: Daily backups are failing
          description: Backups have been failing, missing or stopped for 30 minutes. `relay doctor` shows why.
          runbook: docs/operations.md#relaybackupfailing

      - alert: RelayBackupOverdue
        # The delay leaves time for the first backup after a start.
        expr: max by (installation) (relay_backup_age_seconds) > 2 * 86400
        for: 1h
        labels:
          severity: warn
        annotations:
          summary: There is no recent backup
          description: The database has no backup from the last two days.
          runbook: docs/operations.md#relaybackupoverdue

      - alert: RelayVendorEventsRejected
        expr: sum by (installation, provider) (increase(gateway_vendor_rejects_total[1h])) > 0
        labels:
          severity: warn
        annotations:
          summary: "A {{ $labels.provider }} source rejected requests"
          description: An ingest URL returned an error in the last hour. The event is lost unless the vendor resends it.
          runbook: docs/operations.md#relayvendoreventsrejected

      - alert: RelayClientCertificateRejected
        expr: sum by (installation) (increase(gateway_rejects_total{reason="certificate"}[15m])) >= 5
        labels:
          severity: warn
        annotations:
          summary: Client certificates fail verification
          description: A producer may be locked out. The log event `client_certificate_rejected` has its address.
          runbook: docs/operations.md#relayclientcertificaterejected

      - alert: RelayQuorumMissing
        expr: sum by (installation) (rate(journal_quorum_failures_total[1m])) > 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: The quorum is not confirming journal writes
          description: >-
            For over a minute, {{ $value | humanize }} appends per second have not reached enough servers in time. Their
            senders received 503 journal_quorum.
          runbook: docs/operations.md#relayquorummissing

      - alert: RelayRedundancyLost
        expr: max by (installation) (relay_redundancy_lost) > 0
        for: 2m
        labels:
          severity: warn
        annotations:
          summary: The database has no spare standby
          description: Too few standbys are streaming to survive another failure. `relay doctor` shows what to do.
          runbook: docs/operations.md#relayredundancylost

      - alert: RelayDurabilityLowered
        expr: >-
          min by (installation, what) (journal_durability)
          < max by (installation, what) (max_over_time(journal_durability[6h]))
        for: 2m
        labels:
          severity: page
        annotations:
          summary: Journal durability has decreased
          description: >-
            The number of copies ({{ $labels.what }}) has dropped to {{ $value }} within the last 6 hours. "confirmed"
            counts the copies that a 202 waits for, and "of" counts all copies that the primary lists.
          runbook: docs/operations.md#relaydurabilitylowered

      - alert: RelayPartitionsRunningOut
        # Require an active reporter, because the gauge is 0 without one.
        expr: >-
          max by (installation, table) (relay_partitions_ahead) < 7
          and on (installation)
          time() - max by (installation) (relay_loop_last_success_timestamp_seconds{loop="reporter"}) < 60
        for: 10m
        labels:
          severity: warn
        annotations:
          summary: "{{ $labels.table }} has partitions for only {{ $value }} more days"
          description: >-
            Relay normally keeps 14 daily partitions ahead and checks every minute. If they run out, new rows go to the
            default partition.
          runbook: docs/operations.md#relaypartitionsrunningout

      - alert: RelayDefaultPartitionUsed
        expr: >-
          label_replace(max by (installation) (relay_attempt_default_partition_rows), "table", "delivery_attempts", "", "") > 0
          or label_replace(max by (installation) (relay_journal_default_partition_rows), "table", "journal", "", "") > 0
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.table }} has rows in its default partition"
          description: >-
            The default partition of {{ $labels.table }} has {{ $value }} rows. Either partitions are no longer being
            created or a clock is off by days. These rows must be moved before their day's partition can be created.
          runbook: docs/operations.md#relaydefaultpartitionused
