# Alerts for the health of processes and their background loops.
groups:
  - name: relay-processes
    rules:
      - alert: RelayNoGateway
        expr: >-
          (sum by (installation) (up{job="relay-gateway"}) == 0)
          and on (installation) (
            max by (installation) (max_over_time(up{job="relay-gateway"}[1d])) == 1
            or max by (installation) (up{job="relay-dispatcher"}) == 1
          )
        for: 1m
        labels:
          severity: page
        annotations:
          summary: No gateway is responding
          description: >-
            No gateway in {{ $labels.installation }} has responded for a minute. Events are not being accepted.
          runbook: docs/operations.md#relaynogateway

      - alert: RelayNoDispatcher
        expr: >-
          (sum by (installation) (up{job="relay-dispatcher"}) == 0)
          and on (installation) (
            max by (installation) (max_over_time(up{job="relay-dispatcher"}[1d])) == 1
            or max by (installation) (up{job="relay-gateway"}) == 1
          )
        for: 1m
        labels:
          severity: page
        annotations:
          summary: No dispatcher is responding
          description: >-
            No dispatcher in {{ $labels.installation }} has responded for a minute. Events are accepted but not
            delivered, and queue metrics are unavailable.
          runbook: docs/operations.md#relaynodispatcher

      - alert: RelayTargetDown
        expr: up{job=~"relay-gateway|relay-dispatcher"} == 0 and max_over_time(up[1d]) == 1
        for: 5m
        labels:
          severity: warn
        annotations:
          summary: "{{ $labels.job }} {{ $labels.instance }} is down"
          description: >-
            The target was up within the last day but has not responded for 5 minutes. Any other instances take over its
            work.
          runbook: docs/operations.md#relaytargetdown

      - alert: RelayLoopSilent
        # A maintainer that is blocked by locks is not urgent. RelayPartitionsRunningOut covers that case.
        expr: >-
          (time() - (
            relay_loop_last_success_timestamp_seconds > 0
            unless changes(relay_loop_last_success_timestamp_seconds[5m]) > 0
            unless on (job, instance, loop) increase(relay_loop_held_up_total{loop="maintainer"}[5m]) > 0
          )) > 300
        labels:
          severity: page
        annotations:
          summary: "The {{ $labels.loop }} loop on {{ $labels.instance }} has stalled"
          description: >-
            It last succeeded {{ $value | humanizeDuration }} ago. A healthy loop succeeds at least once a minute.
          runbook: docs/operations.md#relayloopsilent

      - alert: RelayRetentionHeldUp
        # The pruner's other work still succeeds, so RelayLoopSilent does not cover this.
        expr: sum by (installation) (increase(relay_loop_held_up_total{loop="pruner"}[5m])) > 0
        for: 3h
        labels:
          severity: warn
        annotations:
          summary: Retention is blocked
          description: >-
            For 3 hours, lock contention or a database outage has prevented the deletion of old events. Tables keep
            growing.
          runbook: docs/operations.md#relayretentionheldup

      - alert: RelayRetentionOverdue
        expr: max by (installation, table) (relay_retention_overdue_seconds) > 0
        for: 1h
        labels:
          severity: warn
        annotations:
          summary: Data is stored past its retention
          description: "Deletion of {{ $labels.table }} is {{ $value | humanizeDuration }} behind."
          runbook: docs/operations.md#relayretentionoverdue

      - alert: RelayJobStuck
        # The loop's other jobs still succeed, so RelayLoopSilent does not cover this.
        expr: sum by (installation, loop) (increase(relay_loop_held_up_total{loop=~"replayer|eraser"}[5m])) > 0
        for: 10m
        labels:
          severity: warn
        annotations:
          summary: "A job of the {{ $labels.loop }} loop keeps failing"
          description: A replay, erasure or customer deletion is not advancing. The dispatcher's log has the cause.
          runbook: docs/operations.md#relayjobstuck

      - alert: RelayBrokerUnused
        # The publisher loop runs only in dispatchers that have a broker.
        expr: >-
          (avg_over_time(relay_broker_mode[10m]) < 0.5)
          and on (installation, job, instance) relay_loop_last_success_timestamp_seconds{loop="publisher"} > 0
        for: 15m
        labels:
          severity: warn
        annotations:
          summary: "{{ $labels.instance }} is not using its broker"
          description: >-
            The dispatcher has mostly been polling for 15 minutes. Deliveries continue, but with more load on the
            database.
          runbook: docs/operations.md#relaybrokerunused

      - alert: RelayLeasesReaped
        expr: sum by (installation) (increase(relay_leases_reaped_total[10m])) > 0
        labels:
          severity: warn
        annotations:
          summary: Workers are crashing or stalling
          description: >-
            About {{ $value | printf "%.0f" }} deliveries were requeued in the last 10 minutes because their leases expired.
            Receivers may get duplicates.
          runbook: docs/operations.md#relayleasesreaped

      - alert: RelayWorkersDying
        expr: sum by (installation, job, instance) (increase(relay_workers_lost_total[15m])) >= 3
        labels:
          severity: warn
        annotations:
          summary: "Workers of {{ $labels.job }} {{ $labels.instance }} keep crashing"
          description: >-
            About {{ $value | printf "%.0f" }} workers exited unexpectedly in the last 15 minutes. Each was replaced.
          runbook: docs/operations.md#relayworkersdying

      - alert: RelayClockSkewed
        expr: abs(relay_clock_skew_seconds) > 2
        for: 5m
        labels:
          severity: warn
        annotations:
          summary: "The clock on {{ $labels.instance }} is skewed"
          description: >-
            It differs from the database's clock by {{ $value | humanize }} s.
          runbook: docs/operations.md#relayclockskewed
