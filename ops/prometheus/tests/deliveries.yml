# promtool test rules deliveries.yml
rule_files:
  - ../rules/deliveries.yml
  - no-number.yml # Provides NaN, which test series cannot contain.

evaluation_interval: 15s

tests:
  - name: the oldest open receipt gets older
    interval: 1m
    input_series:
      - series: 'receipts_open_age_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", stat="max"}'
        values: '0+60x30'
      - series: 'receipts_open_age_seconds{job="relay-dispatcher", instance="e:9091", installation="compose", stat="max"}'
        values: '0x30'
    alert_rule_test:
      - alertname: RelayReceiptsOpenLong
        eval_time: 5m
        exp_alerts: []
      - alertname: RelayReceiptsOpenLong
        eval_time: 6m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
            exp_annotations:
              summary: "A receipt has been open for more than 5 minutes"
              description: "The oldest undelivered event for an active endpoint arrived 6m 0s ago. Relay is still trying to deliver it."
              runbook: "docs/operations.md#relayreceiptsopenlong"
      - alertname: RelayReceiptsStuck
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayReceiptsStuck
        eval_time: 16m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "A receipt has been open for more than 15 minutes"
              description: "The oldest undelivered event for an active endpoint arrived 16m 0s ago. Relay is still trying to deliver it."
              runbook: "docs/operations.md#relayreceiptsstuck"

  - name: no receipt is open, or no dispatcher reports
    interval: 1m
    input_series:
      - series: 'receipts_open_age_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", stat="max"}'
        values: '0x10 _x20'
    alert_rule_test:
      - alertname: RelayReceiptsOpenLong
        eval_time: 5m
        exp_alerts: []
      - alertname: RelayReceiptsOpenLong
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayReceiptsOpenLong
        eval_time: 25m
        exp_alerts: []
      - alertname: RelayReceiptsStuck
        eval_time: 5m
        exp_alerts: []
      - alertname: RelayReceiptsStuck
        eval_time: 15m
        exp_alerts: []
      - alertname: RelayReceiptsStuck
        eval_time: 25m
        exp_alerts: []

  - name: due deliveries are not sent
    interval: 1m
    input_series:
      - series: 'relay_queue_oldest_pending_age_seconds{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0+30x20'
      - series: 'no_number{job="relay-dispatcher", instance="e:9091", installation="compose"}'
        values: '0x20'
    alert_rule_test:
      - alertname: RelayQueueLate
        eval_time: 4m
        exp_alerts: []
      - alertname: RelayQueueLate
        eval_time: 6m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "Due deliveries are not being sent"
              description: "The oldest due delivery is 3m 0s late. Endpoints that are paused, on hold or behind an open circuit breaker do not count as late."
              runbook: "docs/operations.md#relayqueuelate"

  - name: 'the queue is empty: its age is NaN'
    interval: 1m
    input_series:
      - series: 'no_number{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x20'
      - series: 'no_number{job="relay-dispatcher", instance="e:9091", installation="compose"}'
        values: '0x20'
    alert_rule_test:
      - alertname: RelayQueueLate
        eval_time: 10m
        exp_alerts: []

  - name: a burst is late for a minute
    interval: 1m
    input_series:
      - series: 'relay_queue_oldest_pending_age_seconds{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x10 90 0x10'
    alert_rule_test:
      - alertname: RelayQueueLate
        eval_time: 10m30s
        exp_alerts: []
      - alertname: RelayQueueLate
        eval_time: 13m
        exp_alerts: []

  - name: a dispatcher restarts while the queue is late
    interval: 1m
    input_series:
      - series: 'relay_queue_oldest_pending_age_seconds{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '90 90 stale _ 3x10'
    alert_rule_test:
      - alertname: RelayQueueLate
        eval_time: 1m30s
        exp_alerts: []
      - alertname: RelayQueueLate
        eval_time: 4m
        exp_alerts: []
      - alertname: RelayQueueLate
        eval_time: 10m
        exp_alerts: []

  - name: an endpoint is dead
    interval: 1m
    input_series:
      - series: 'relay_breaker_open{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm"}'
        values: '0x2 1x20'
      - series: 'relay_breaker_open{job="relay-dispatcher", instance="e:9091", installation="compose", consumer="crm"}'
        values: '0x22'
      - series: 'relay_breaker_open{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="ledger"}'
        values: '0x22'
    alert_rule_test:
      - alertname: RelayConsumerDown
        eval_time: 12m
        exp_alerts: []
      - alertname: RelayConsumerDown
        eval_time: 14m
        exp_alerts:
          - exp_labels:
              severity: warn
              consumer: crm
              installation: compose
            exp_annotations:
              summary: "crm has been failing for 10 minutes"
              description: "The circuit breaker for crm has been open for 10 minutes because the endpoint returns errors or does not respond. Its deliveries are deferred without using attempts. Other endpoints are not affected."
              runbook: "docs/operations.md#relayconsumerdown"

  - name: a breaker closes in time, and a dispatcher restarts
    interval: 1m
    input_series:
      - series: 'relay_breaker_open{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm"}'
        values: '1x8 0x4 1x6 _x4 0x10'
    alert_rule_test:
      - alertname: RelayConsumerDown
        eval_time: 9m
        exp_alerts: []
      - alertname: RelayConsumerDown
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayConsumerDown
        eval_time: 30m
        exp_alerts: []

  - name: the machine cannot send
    interval: 15s
    input_series:
      - series: 'relay_deliveries_handed_back_total{job="relay-dispatcher", instance="d:9091", installation="compose", reason="local"}'
        values: '0x20 9+9x40'
      - series: 'relay_deliveries_handed_back_total{job="relay-dispatcher", instance="d:9091", installation="compose", reason="gate"}'
        values: '0+5x60'
    alert_rule_test:
      - alertname: RelaySendsFailHere
        eval_time: 5m
        exp_alerts: []
      - alertname: RelaySendsFailHere
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
              instance: "d:9091"
            exp_annotations:
              summary: "d:9091 cannot send"
              description: "The dispatcher cannot send because of a local problem, such as no free file descriptors, no DNS server or no free connection. Deliveries back off, and become dead letters after their retry window."
              runbook: "docs/operations.md#relaysendsfailhere"

  - name: one send failed locally, limits cause hand-backs, a dispatcher restarts
    interval: 15s
    input_series:
      - series: 'relay_deliveries_handed_back_total{job="relay-dispatcher", instance="d:9091", installation="compose", reason="local"}'
        values: '4x20 5x20 0x20'
      - series: 'relay_deliveries_handed_back_total{job="relay-dispatcher", instance="d:9091", installation="compose", reason="gate"}'
        values: '0+5x60'
    alert_rule_test:
      - alertname: RelaySendsFailHere
        eval_time: 6m
        exp_alerts: []
      - alertname: RelaySendsFailHere
        eval_time: 7m30s
        exp_alerts: []
      - alertname: RelaySendsFailHere
        eval_time: 14m
        exp_alerts: []

  - name: relay admin verify found something
    interval: 1m
    input_series:
      - series: 'relay_unaccounted_deliveries{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x5 3x5'
      - series: 'relay_unaccounted_deliveries{job="relay-dispatcher", instance="e:9091", installation="compose"}'
        values: '0x10'
    alert_rule_test:
      - alertname: RelayDeliveriesUnaccounted
        eval_time: 5m
        exp_alerts: []
      - alertname: RelayDeliveriesUnaccounted
        eval_time: 7m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "Verification found unaccounted deliveries"
              description: "3 deliveries are not acknowledged, dead-lettered or pending."
              runbook: "docs/operations.md#relaydeliveriesunaccounted"

  - name: relay admin verify never ran, or found nothing
    interval: 1m
    input_series:
      - series: 'relay_unaccounted_deliveries{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x10'
    alert_rule_test:
      - alertname: RelayDeliveriesUnaccounted
        eval_time: 7m
        exp_alerts: []

  # The slowest case at a steady rate: every event is for a different customer, so half of the ten-minute window's
  # customers are failing after five minutes. The next measurement sees that, and then the dispatcher restarts.
  - name: an outage that starts at 0m pages within ten minutes
    interval: 30s
    input_series:
      - series: 'relay_widespread_failures{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x10 1x3 stale 1x15 0x10'
    alert_rule_test:
      - alertname: RelayManyCustomersFailing
        eval_time: 8m
        exp_alerts: []
      - alertname: RelayManyCustomersFailing
        eval_time: 9m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "Deliveries are failing for many customers"
              description: "At least half of the recently active customers are failing, so the cause may be on your side. `relay doctor` names the organization and the most common error."
              runbook: "docs/operations.md#relaymanycustomersfailing"
      - alertname: RelayManyCustomersFailing
        eval_time: 17m
        exp_alerts: []

  - name: there are no dispatcher metrics
    interval: 1m
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x30'
    alert_rule_test:
      - alertname: RelayReceiptsOpenLong
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayReceiptsStuck
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayQueueLate
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayConsumerDown
        eval_time: 20m
        exp_alerts: []
      - alertname: RelaySendsFailHere
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayDeliveriesUnaccounted
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayManyCustomersFailing
        eval_time: 20m
        exp_alerts: []
