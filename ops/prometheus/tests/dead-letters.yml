# promtool test rules dead-letters.yml
rule_files:
  - ../rules/dead-letters.yml

evaluation_interval: 15s

tests:
  - name: four dead letters in 15 minutes
    interval: 15s
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x240'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm", reason="exhausted"}'
        values: '0x100 1x4 2x4 4x100'
    alert_rule_test:
      - alertname: RelayDeadLettersRising
        eval_time: 30m
        exp_alerts: []
      - alertname: RelayDeadLettersFlooding
        eval_time: 30m
        exp_alerts: []

  - name: five dead letters with two different reasons
    interval: 15s
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x240'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm", reason="exhausted"}'
        values: '0x100 3x100'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm", reason="permanent_failure"}'
        values: '0x100 2x100'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="ledger", reason="exhausted"}'
        values: '0x200'
    alert_rule_test:
      - alertname: RelayDeadLettersRising
        eval_time: 25m
        exp_alerts: []
      - alertname: RelayDeadLettersRising
        eval_time: 30m
        exp_alerts:
          - exp_labels:
              severity: warn
              consumer: crm
              installation: compose
            exp_annotations:
              summary: "crm has new dead letters"
              description: "About 5 deliveries to crm were dead-lettered in the last 15 minutes."
              runbook: "docs/operations.md#relaydeadlettersrising"
      - alertname: RelayDeadLettersFlooding
        eval_time: 30m
        exp_alerts: []
      - alertname: RelayDeadLettersRising
        eval_time: 42m
        exp_alerts: []

  - name: twenty or more dead letters
    interval: 15s
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x240'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm", reason="exhausted"}'
        values: '0x100 1+1x23 24x100'
    alert_rule_test:
      - alertname: RelayDeadLettersFlooding
        eval_time: 28m
        exp_alerts: []
      - alertname: RelayDeadLettersFlooding
        eval_time: 33m
        exp_alerts:
          - exp_labels:
              severity: page
              consumer: crm
              installation: compose
            exp_annotations:
              summary: "crm has many new dead letters"
              description: "About 24 deliveries to crm were dead-lettered in the last 15 minutes."
              runbook: "docs/operations.md#relaydeadlettersflooding"

  - name: twenty dead letters at once for a new endpoint
    interval: 15s
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x240'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="new", reason="exhausted"}'
        values: '_x100 20x100'
    alert_rule_test:
      - alertname: RelayDeadLettersFlooding
        eval_time: 27m
        exp_alerts:
          - exp_labels:
              severity: page
              consumer: new
              installation: compose
            exp_annotations:
              summary: "new has many new dead letters"
              description: "About 20 deliveries to new were dead-lettered in the last 15 minutes."
              runbook: "docs/operations.md#relaydeadlettersflooding"
      - alertname: RelayDeadLettersFlooding
        eval_time: 42m
        exp_alerts: []

  - name: many old dead letters and a new Prometheus
    interval: 15s
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x100'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm", reason="exhausted"}'
        values: '400x100'
    alert_rule_test:
      - alertname: RelayDeadLettersRising
        eval_time: 0s
        exp_alerts: []
      - alertname: RelayDeadLettersRising
        eval_time: 2m
        exp_alerts: []
      - alertname: RelayDeadLettersFlooding
        eval_time: 20m
        exp_alerts: []

  - name: 'a dispatcher restart resets its counters and endpoint series'
    interval: 15s
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x100 0x8 1x132'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm", reason="exhausted"}'
        values: '400x100 stale _x19 0x120'
    alert_rule_test:
      - alertname: RelayDeadLettersRising
        eval_time: 28m
        exp_alerts: []
      - alertname: RelayDeadLettersRising
        eval_time: 35m
        exp_alerts: []
      - alertname: RelayDeadLettersFlooding
        eval_time: 35m
        exp_alerts: []

  - name: unrouted events do not count against an endpoint
    interval: 15s
    input_series:
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '1x240'
      - series: 'dlq_inflow_total{job="relay-gateway", instance="g:8080", installation="compose", consumer="", reason="no_route"}'
        values: '0x100 30x100'
    alert_rule_test:
      - alertname: RelayDeadLettersRising
        eval_time: 30m
        exp_alerts: []
      - alertname: RelayDeadLettersFlooding
        eval_time: 30m
        exp_alerts: []
      - alertname: RelayNoRoute
        eval_time: 30m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "Events match no endpoint"
              description: "About 30 events matched no endpoint in the last 15 minutes and are in the dead-letter queue. A subscription is missing, or an event type is new or misspelled."
              runbook: "docs/operations.md#relaynoroute"

  - name: an extrapolated count is rounded
    interval: 1m
    input_series:
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '1x60'
      - series: 'dlq_inflow_total{job="relay-gateway", instance="g:8080", installation="compose", consumer="", reason="no_route"}'
        values: '0x24 2x30'
    alert_rule_test:
      - alertname: RelayNoRoute
        eval_time: 26m30s
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "Events match no endpoint"
              description: "About 2 events matched no endpoint in the last 15 minutes and are in the dead-letter queue. A subscription is missing, or an event type is new or misspelled."
              runbook: "docs/operations.md#relaynoroute"

  - name: a single event matches nothing
    interval: 15s
    input_series:
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '1x240'
      - series: 'dlq_inflow_total{job="relay-gateway", instance="g:8080", installation="compose", consumer="", reason="no_route"}'
        values: '0x100 1x100'
    alert_rule_test:
      - alertname: RelayNoRoute
        eval_time: 25m
        exp_alerts: []
      - alertname: RelayNoRoute
        eval_time: 26m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "Events match no endpoint"
              description: "About 1 events matched no endpoint in the last 15 minutes and are in the dead-letter queue. A subscription is missing, or an event type is new or misspelled."
              runbook: "docs/operations.md#relaynoroute"
      - alertname: RelayNoRoute
        eval_time: 41m
        exp_alerts: []

  - name: no unrouted events since the gateway restarted
    interval: 15s
    input_series:
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '1x240'
      - series: 'dlq_inflow_total{job="relay-gateway", instance="g:8080", installation="compose", consumer="", reason="no_route"}'
        values: '7x100 0x100'
    alert_rule_test:
      - alertname: RelayNoRoute
        eval_time: 24m
        exp_alerts: []
      - alertname: RelayNoRoute
        eval_time: 26m
        exp_alerts: []
      - alertname: RelayNoRoute
        eval_time: 40m
        exp_alerts: []

  - name: a known endpoint is refused
    interval: 15s
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x240'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm", reason="refused"}'
        values: '0x100 1x100'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm", reason="exhausted"}'
        values: '0x200'
    alert_rule_test:
      - alertname: RelayAddressRefused
        eval_time: 25m
        exp_alerts: []
      - alertname: RelayAddressRefused
        eval_time: 26m
        exp_alerts:
          - exp_labels:
              severity: warn
              consumer: crm
              installation: compose
            exp_annotations:
              summary: "crm points to an address that is refused"
              description: "SSRF protection blocked deliveries to crm because its address, port or scheme is not allowed. Someone may be trying to reach your internal network."
              runbook: "docs/operations.md#relayaddressrefused"
      - alertname: RelayAddressRefused
        eval_time: 41m
        exp_alerts: []

  - name: the first delivery of a new endpoint is refused
    interval: 15s
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x240'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="new", reason="refused"}'
        values: '_x100 1x100'
    alert_rule_test:
      - alertname: RelayAddressRefused
        eval_time: 26m
        exp_alerts:
          - exp_labels:
              severity: warn
              consumer: new
              installation: compose
            exp_annotations:
              summary: "new points to an address that is refused"
              description: "SSRF protection blocked deliveries to new because its address, port or scheme is not allowed. Someone may be trying to reach your internal network."
              runbook: "docs/operations.md#relayaddressrefused"
      - alertname: RelayAddressRefused
        eval_time: 41m
        exp_alerts: []

  - name: dead letters of other reasons
    interval: 15s
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x240'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm", reason="exhausted"}'
        values: '0x100 3x100'
      - series: 'dlq_inflow_total{job="relay-dispatcher", instance="d:9091", installation="compose", consumer="crm", reason="refused"}'
        values: '2x200'
    alert_rule_test:
      - alertname: RelayAddressRefused
        eval_time: 5m
        exp_alerts: []
      - alertname: RelayAddressRefused
        eval_time: 30m
        exp_alerts: []

  - name: a stray schema rejection, and then many
    interval: 1m
    input_series:
      - series: 'gateway_rejects_total{job="relay-gateway", instance="g:9091", installation="compose", reason="schema"}'
        values: '0x5 1x15 2+1x20'
    alert_rule_test:
      - alertname: RelaySchemaRejections
        eval_time: 20m
        exp_alerts: []
      - alertname: RelaySchemaRejections
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warn, installation: compose}
            exp_annotations:
              summary: Events keep failing their schema
              description: Relay rejected several events in the last hour. The overview names the producer.
              runbook: docs/operations.md#relayschemarejections

  - name: there are no metrics
    interval: 15s
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x100'
    alert_rule_test:
      - alertname: RelayDeadLettersRising
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayDeadLettersFlooding
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayNoRoute
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayAddressRefused
        eval_time: 20m
        exp_alerts: []
      - alertname: RelaySchemaRejections
        eval_time: 20m
        exp_alerts: []
