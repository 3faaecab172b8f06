# Alerts for the dispatcher (B3) and receipt (B4) stages: queue lag, failing endpoints and open receipts.
groups:
  - name: relay-deliveries
    rules:
      - alert: RelayReceiptsOpenLong
        expr: max by (installation) (receipts_open_age_seconds{stat="max"}) > 300
        labels:
          severity: warn
        annotations:
          summary: A receipt has been open for more than 5 minutes
          description: >-
            The oldest undelivered event for an active endpoint arrived {{ $value | humanizeDuration }} ago.
            Relay is still trying to deliver it.
          runbook: docs/operations.md#relayreceiptsopenlong

      - alert: RelayReceiptsStuck
        expr: max by (installation) (receipts_open_age_seconds{stat="max"}) > 900
        labels:
          severity: page
        annotations:
          summary: A receipt has been open for more than 15 minutes
          description: >-
            The oldest undelivered event for an active endpoint arrived {{ $value | humanizeDuration }} ago.
            Relay is still trying to deliver it.
          runbook: docs/operations.md#relayreceiptsstuck

      - alert: RelayQueueLate
        expr: max by (installation) (relay_queue_oldest_pending_age_seconds) > 60
        for: 2m
        labels:
          severity: page
        annotations:
          summary: Due deliveries are not being sent
          description: >-
            The oldest due delivery is {{ $value | humanizeDuration }} late. Endpoints that are paused, on hold or
            behind an open circuit breaker do not count as late.
          runbook: docs/operations.md#relayqueuelate

      - alert: RelayConsumerDown
        expr: max by (installation, consumer) (relay_breaker_open) > 0
        for: 10m
        labels:
          severity: warn
        annotations:
          summary: "{{ $labels.consumer }} has been failing for 10 minutes"
          description: >-
            The circuit breaker for {{ $labels.consumer }} has been open for 10 minutes because the endpoint returns
            errors or does not respond. Its deliveries are deferred without using attempts. Other endpoints are not
            affected.
          runbook: docs/operations.md#relayconsumerdown

      # The window bridges the gap while another dispatcher takes over the gauges.
      - alert: RelayManyCustomersFailing
        expr: max by (installation) (max_over_time(relay_widespread_failures[1m])) > 0
        for: 3m
        labels:
          severity: page
        annotations:
          summary: Deliveries are failing for many customers
          description: >-
            At least half of the recently active customers are failing, so the cause may be on your side.
            `relay doctor` names the organization and the most common error.
          runbook: docs/operations.md#relaymanycustomersfailing

      - alert: RelaySendsFailHere
        expr: sum by (installation, instance) (rate(relay_deliveries_handed_back_total{reason="local"}[1m])) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} cannot send"
          description: >-
            The dispatcher cannot send because of a local problem, such as no free file descriptors, no DNS server or no
            free connection. Deliveries back off, and become dead letters after their retry window.
          runbook: docs/operations.md#relaysendsfailhere

      - alert: RelayDeliveriesUnaccounted
        expr: max by (installation) (relay_unaccounted_deliveries) > 0
        labels:
          severity: page
        annotations:
          summary: Verification found unaccounted deliveries
          description: >-
            {{ $value }} deliveries are not acknowledged, dead-lettered or pending.
          runbook: docs/operations.md#relaydeliveriesunaccounted
