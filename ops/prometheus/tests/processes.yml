# promtool test rules processes.yml
rule_files:
  - ../rules/processes.yml

evaluation_interval: 15s

tests:
  - name: the only gateway dies
    interval: 1m
    input_series:
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '1x5 0x20'
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x25'
    alert_rule_test:
      - alertname: RelayNoGateway
        eval_time: 6m
        exp_alerts: []
      - alertname: RelayNoGateway
        eval_time: 8m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "No gateway is responding"
              description: "No gateway in compose has responded for a minute. Events are not being accepted."
              runbook: "docs/operations.md#relaynogateway"
      - alertname: RelayNoDispatcher
        eval_time: 8m
        exp_alerts: []
      - alertname: RelayTargetDown
        eval_time: 12m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
              instance: "g:8080"
              job: relay-gateway
            exp_annotations:
              summary: "relay-gateway g:8080 is down"
              description: "The target was up within the last day but has not responded for 5 minutes. Any other instances take over its work."
              runbook: "docs/operations.md#relaytargetdown"

  - name: there is a dispatcher and never was a gateway
    interval: 1m
    input_series:
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '0x20'
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x20'
    alert_rule_test:
      - alertname: RelayNoGateway
        eval_time: 5m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "No gateway is responding"
              description: "No gateway in compose has responded for a minute. Events are not being accepted."
              runbook: "docs/operations.md#relaynogateway"
      - alertname: RelayTargetDown
        eval_time: 15m
        exp_alerts: []

  - name: the only dispatcher dies
    interval: 1m
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x5 0x20'
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '1x25'
    alert_rule_test:
      - alertname: RelayNoDispatcher
        eval_time: 6m
        exp_alerts: []
      - alertname: RelayNoDispatcher
        eval_time: 8m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "No dispatcher is responding"
              description: "No dispatcher in compose has responded for a minute. Events are accepted but not delivered, and queue metrics are unavailable."
              runbook: "docs/operations.md#relaynodispatcher"
      - alertname: RelayNoGateway
        eval_time: 8m
        exp_alerts: []

  - name: everything dies
    interval: 1m
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x5 0x20'
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '1x5 0x20'
    alert_rule_test:
      - alertname: RelayNoDispatcher
        eval_time: 8m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "No dispatcher is responding"
              description: "No dispatcher in compose has responded for a minute. Events are accepted but not delivered, and queue metrics are unavailable."
              runbook: "docs/operations.md#relaynodispatcher"
      - alertname: RelayNoGateway
        eval_time: 8m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
            exp_annotations:
              summary: "No gateway is responding"
              description: "No gateway in compose has responded for a minute. Events are not being accepted."
              runbook: "docs/operations.md#relaynogateway"

  - name: one of two gateways and one of two dispatchers die
    interval: 1m
    input_series:
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x5 0x20'
      - series: 'up{job="relay-dispatcher", instance="e:9091", installation="compose"}'
        values: '1x25'
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '1x25'
      - series: 'up{job="relay-gateway", instance="h:8080", installation="compose"}'
        values: '1x5 0x20'
    alert_rule_test:
      - alertname: RelayNoDispatcher
        eval_time: 12m
        exp_alerts: []
      - alertname: RelayNoGateway
        eval_time: 12m
        exp_alerts: []
      - alertname: RelayTargetDown
        eval_time: 9m
        exp_alerts: []
      - alertname: RelayTargetDown
        eval_time: 12m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
              instance: "d:9091"
              job: relay-dispatcher
            exp_annotations:
              summary: "relay-dispatcher d:9091 is down"
              description: "The target was up within the last day but has not responded for 5 minutes. Any other instances take over its work."
              runbook: "docs/operations.md#relaytargetdown"
          - exp_labels:
              severity: warn
              installation: compose
              instance: "h:8080"
              job: relay-gateway
            exp_annotations:
              summary: "relay-gateway h:8080 is down"
              description: "The target was up within the last day but has not responded for 5 minutes. Any other instances take over its work."
              runbook: "docs/operations.md#relaytargetdown"

  - name: one installation never existed, and the other restarts
    interval: 1m
    input_series:
      - series: 'up{job="relay-gateway", instance="host.docker.internal:8080", installation="host"}'
        values: '0x30'
      - series: 'up{job="relay-dispatcher", instance="host.docker.internal:9091", installation="host"}'
        values: '0x30'
      - series: 'up{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '1x5 0 1x24'
      - series: 'up{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x5 0 1x24'
    alert_rule_test:
      - alertname: RelayNoGateway
        eval_time: 6m
        exp_alerts: []
      - alertname: RelayNoGateway
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayNoDispatcher
        eval_time: 6m
        exp_alerts: []
      - alertname: RelayNoDispatcher
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayTargetDown
        eval_time: 6m
        exp_alerts: []
      - alertname: RelayTargetDown
        eval_time: 20m
        exp_alerts: []

  - name: no Relay target is scraped
    interval: 1m
    input_series:
      - series: 'up{job="node", instance="n:9100"}'
        values: '1x5 0x20'
    alert_rule_test:
      - alertname: RelayNoGateway
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayNoDispatcher
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayTargetDown
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayLoopSilent
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayRetentionHeldUp
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayRetentionOverdue
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayJobStuck
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayBrokerUnused
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayLeasesReaped
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayWorkersDying
        eval_time: 20m
        exp_alerts: []
      - alertname: RelayClockSkewed
        eval_time: 20m
        exp_alerts: []

  - name: a loop stops succeeding
    interval: 1m
    input_series:
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="reaper"}'
        values: '0+60x5 300x10'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="claimer"}'
        values: '0+60x15'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="sweep"}'
        values: '0x15'
    alert_rule_test:
      - alertname: RelayLoopSilent
        eval_time: 10m
        exp_alerts: []
      - alertname: RelayLoopSilent
        eval_time: 11m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
              instance: "d:9091"
              job: relay-dispatcher
              loop: reaper
            exp_annotations:
              summary: "The reaper loop on d:9091 has stalled"
              description: "It last succeeded 6m 0s ago. A healthy loop succeeds at least once a minute."
              runbook: "docs/operations.md#relayloopsilent"

  - name: a dump holds the tables over midnight, and another dispatcher's maintainer hangs
    interval: 1m
    input_series:
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="maintainer"}'
        values: '0+60x5 300x100'
      - series: 'relay_loop_held_up_total{job="relay-dispatcher", instance="d:9091", installation="compose", loop="maintainer"}'
        values: '0x5 1+1x60 61x40'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="e:9091", installation="compose", loop="maintainer"}'
        values: '0+60x25 1500x80'
      - series: 'relay_loop_held_up_total{job="relay-dispatcher", instance="e:9091", installation="compose", loop="maintainer"}'
        values: '0x105'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="claimer"}'
        values: '0+60x105'
    alert_rule_test:
      - alertname: RelayLoopSilent
        eval_time: 29m
        exp_alerts: []
      - alertname: RelayLoopSilent
        eval_time: 60m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
              instance: "e:9091"
              job: relay-dispatcher
              loop: maintainer
            exp_annotations:
              summary: "The maintainer loop on e:9091 has stalled"
              description: "It last succeeded 35m 0s ago. A healthy loop succeeds at least once a minute."
              runbook: "docs/operations.md#relayloopsilent"
      - alertname: RelayLoopSilent
        eval_time: 90m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
              instance: "d:9091"
              job: relay-dispatcher
              loop: maintainer
            exp_annotations:
              summary: "The maintainer loop on d:9091 has stalled"
              description: "It last succeeded 1h 25m 0s ago. A healthy loop succeeds at least once a minute."
              runbook: "docs/operations.md#relayloopsilent"
          - exp_labels:
              severity: page
              installation: compose
              instance: "e:9091"
              job: relay-dispatcher
              loop: maintainer
            exp_annotations:
              summary: "The maintainer loop on e:9091 has stalled"
              description: "It last succeeded 1h 5m 0s ago. A healthy loop succeeds at least once a minute."
              runbook: "docs/operations.md#relayloopsilent"

  - name: a loop that this process does not run, one that has just started, and a dispatcher that is gone
    interval: 1m
    input_series:
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="publisher"}'
        values: '0x30'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="reaper"}'
        values: '_x10 600+60x20'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="e:9091", installation="compose", loop="reaper"}'
        values: '0+60x4 _x30'
    alert_rule_test:
      - alertname: RelayLoopSilent
        eval_time: 10m
        exp_alerts: []
      - alertname: RelayLoopSilent
        eval_time: 20m
        exp_alerts: []

  - name: a dispatcher's clock is set back by an hour, and one of its loops stops
    interval: 1m
    input_series:
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="claimer"}'
        values: '0+60x70 660+60x20'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="reaper"}'
        values: '0+60x70 660x20'
    alert_rule_test:
      - alertname: RelayLoopSilent
        eval_time: 71m
        exp_alerts: []
      - alertname: RelayLoopSilent
        eval_time: 74m
        exp_alerts: []
      - alertname: RelayLoopSilent
        eval_time: 80m
        exp_alerts:
          - exp_labels:
              severity: page
              installation: compose
              instance: "d:9091"
              job: relay-dispatcher
              loop: reaper
            exp_annotations:
              summary: "The reaper loop on d:9091 has stalled"
              description: "It last succeeded 1h 9m 0s ago. A healthy loop succeeds at least once a minute."
              runbook: "docs/operations.md#relayloopsilent"

  - name: a table of old events stays locked, and two dispatchers try each minute
    interval: 1m
    input_series:
      - series: 'relay_loop_held_up_total{job="relay-dispatcher", instance="d:9091", installation="compose", loop="pruner"}'
        values: '0x10 1+1x200 200x20'
      - series: 'relay_loop_held_up_total{job="relay-dispatcher", instance="e:9091", installation="compose", loop="pruner"}'
        values: '0x10 1+1x200 200x20'
    alert_rule_test:
      - alertname: RelayRetentionHeldUp
        eval_time: 185m
        exp_alerts: []
      - alertname: RelayRetentionHeldUp
        eval_time: 195m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
            exp_annotations:
              summary: "Retention is blocked"
              description: "For 3 hours, lock contention or a database outage has prevented the deletion of old events. Tables keep growing."
              runbook: "docs/operations.md#relayretentionheldup"
      - alertname: RelayRetentionHeldUp
        eval_time: 220m
        exp_alerts: []

  - name: two days of events are overdue until the pruner catches up
    interval: 1m
    input_series:
      - series: 'relay_retention_overdue_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", table="journal"}'
        values: '0x10 172800x80 0x20'
    alert_rule_test:
      - alertname: RelayRetentionOverdue
        eval_time: 65m
        exp_alerts: []
      - alertname: RelayRetentionOverdue
        eval_time: 75m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
              table: journal
            exp_annotations:
              summary: "Data is stored past its retention"
              description: "Deletion of journal is 2d 0h 0m 0s behind."
              runbook: "docs/operations.md#relayretentionoverdue"
      - alertname: RelayRetentionOverdue
        eval_time: 100m
        exp_alerts: []

  - name: a nightly dump and a blocked maintainer
    interval: 1m
    input_series:
      - series: 'relay_loop_held_up_total{job="relay-dispatcher", instance="d:9091", installation="compose", loop="pruner"}'
        values: '0x10 1+1x120 121x110'
      - series: 'relay_loop_held_up_total{job="relay-dispatcher", instance="d:9091", installation="compose", loop="maintainer"}'
        values: '0+1x240'
    alert_rule_test:
      - alertname: RelayRetentionHeldUp
        eval_time: 130m
        exp_alerts: []
      - alertname: RelayRetentionHeldUp
        eval_time: 195m
        exp_alerts: []

  - name: a dispatcher whose broker is down, one that keeps reconnecting, and one whose broker comes back
    interval: 1m
    input_series:
      - series: 'relay_broker_mode{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1x20 0x40'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="publisher"}'
        values: '60+60x60'
      - series: 'relay_broker_mode{job="relay-dispatcher", instance="e:9091", installation="compose"}'
        values: '1x20 0x8 1 0x8 1 0x8 1 0x8 1x5'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="e:9091", installation="compose", loop="publisher"}'
        values: '60+60x60'
      - series: 'relay_broker_mode{job="relay-dispatcher", instance="f:9091", installation="compose"}'
        values: '0x15 1x45'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="f:9091", installation="compose", loop="publisher"}'
        values: '60+60x60'
    alert_rule_test:
      - alertname: RelayBrokerUnused
        eval_time: 35m
        exp_alerts: []
      - alertname: RelayBrokerUnused
        eval_time: 45m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
              instance: "d:9091"
              job: relay-dispatcher
            exp_annotations:
              summary: "d:9091 is not using its broker"
              description: "The dispatcher has mostly been polling for 15 minutes. Deliveries continue, but with more load on the database."
              runbook: "docs/operations.md#relaybrokerunused"
          - exp_labels:
              severity: warn
              installation: compose
              instance: "e:9091"
              job: relay-dispatcher
            exp_annotations:
              summary: "e:9091 is not using its broker"
              description: "The dispatcher has mostly been polling for 15 minutes. Deliveries continue, but with more load on the database."
              runbook: "docs/operations.md#relaybrokerunused"

  - name: a dispatcher that has no broker
    interval: 1m
    input_series:
      - series: 'relay_broker_mode{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x60'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="claimer"}'
        values: '60+60x60'
      - series: 'relay_loop_last_success_timestamp_seconds{job="relay-dispatcher", instance="d:9091", installation="compose", loop="publisher"}'
        values: '0x60'
    alert_rule_test:
      - alertname: RelayBrokerUnused
        eval_time: 50m
        exp_alerts: []

  - name: a worker dies while it holds deliveries
    interval: 1m
    input_series:
      - series: 'relay_leases_reaped_total{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x10 4x20'
      - series: 'relay_leases_reaped_total{job="relay-dispatcher", instance="e:9091", installation="compose"}'
        values: '0x30'
    alert_rule_test:
      - alertname: RelayLeasesReaped
        eval_time: 10m
        exp_alerts: []
      - alertname: RelayLeasesReaped
        eval_time: 12m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
            exp_annotations:
              summary: "Workers are crashing or stalling"
              description: "About 4 deliveries were requeued in the last 10 minutes because their leases expired. Receivers may get duplicates."
              runbook: "docs/operations.md#relayleasesreaped"
      - alertname: RelayLeasesReaped
        eval_time: 22m
        exp_alerts: []

  - name: leases were reaped long ago, and a dispatcher restarts
    interval: 1m
    input_series:
      - series: 'relay_leases_reaped_total{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '9x10 0x20'
    alert_rule_test:
      - alertname: RelayLeasesReaped
        eval_time: 5m
        exp_alerts: []
      - alertname: RelayLeasesReaped
        eval_time: 12m
        exp_alerts: []

  - name: workers keep dying
    interval: 1m
    input_series:
      - series: 'relay_workers_lost_total{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '0x10 1 2 3 4x20'
      - series: 'relay_workers_lost_total{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x34'
    alert_rule_test:
      - alertname: RelayWorkersDying
        eval_time: 12m
        exp_alerts: []
      - alertname: RelayWorkersDying
        eval_time: 14m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
              instance: "g:8080"
              job: relay-gateway
            exp_annotations:
              summary: "Workers of relay-gateway g:8080 keep crashing"
              description: "About 4 workers exited unexpectedly in the last 15 minutes. Each was replaced."
              runbook: "docs/operations.md#relayworkersdying"
      - alertname: RelayWorkersDying
        eval_time: 32m
        exp_alerts: []

  - name: one worker was killed, and the whole process then restarted
    interval: 1m
    input_series:
      - series: 'relay_workers_lost_total{job="relay-gateway", instance="g:8080", installation="compose"}'
        values: '7x10 8x5 0x20'
    alert_rule_test:
      - alertname: RelayWorkersDying
        eval_time: 12m
        exp_alerts: []
      - alertname: RelayWorkersDying
        eval_time: 20m
        exp_alerts: []

  - name: a clock is five seconds behind
    interval: 1m
    input_series:
      - series: 'relay_clock_skew_seconds{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '0x5 -5x10'
    alert_rule_test:
      - alertname: RelayClockSkewed
        eval_time: 10m
        exp_alerts: []
      - alertname: RelayClockSkewed
        eval_time: 11m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
              instance: "d:9091"
              job: relay-dispatcher
            exp_annotations:
              summary: "The clock on d:9091 is skewed"
              description: "It differs from the database's clock by 5 s."
              runbook: "docs/operations.md#relayclockskewed"

  - name: clocks that nearly agree, and one that is corrected in time
    interval: 1m
    input_series:
      - series: 'relay_clock_skew_seconds{job="relay-dispatcher", instance="d:9091", installation="compose"}'
        values: '1.9x30'
      - series: 'relay_clock_skew_seconds{job="relay-dispatcher", instance="e:9091", installation="compose"}'
        values: '-90x3 0x27'
    alert_rule_test:
      - alertname: RelayClockSkewed
        eval_time: 4m
        exp_alerts: []
      - alertname: RelayClockSkewed
        eval_time: 20m
        exp_alerts: []

  - name: an erasure keeps failing, and a replay fails briefly
    interval: 1m
    input_series:
      - series: 'relay_loop_held_up_total{job="relay-dispatcher", instance="d:9091", installation="compose", loop="eraser"}'
        values: '0+1x15'
      - series: 'relay_loop_held_up_total{job="relay-dispatcher", instance="d:9091", installation="compose", loop="replayer"}'
        values: '0 6 7x13'
    alert_rule_test:
      - alertname: RelayJobStuck
        eval_time: 9m
        exp_alerts: []
      - alertname: RelayJobStuck
        eval_time: 12m
        exp_alerts:
          - exp_labels:
              severity: warn
              installation: compose
              loop: eraser
            exp_annotations:
              summary: A job of the eraser loop keeps failing
              description: A replay, erasure or customer deletion is not advancing. The dispatcher's log has the cause.
              runbook: "docs/operations.md#relayjobstuck"
