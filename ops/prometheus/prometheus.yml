# Scrape configuration for Relay. Gateways and dispatchers are separate targets.
#
# Alerts and panels aggregate by the `installation` label, so give each installation its own value. `compose` is the
# Docker Compose stack. `host` is a Relay on the host machine (`relay up`, or separate processes with RELAY_BIND and
# RELAY_METRICS_BIND reachable from containers). A target that has never been up does not trigger alerts. For a fleet,
# list each gateway and dispatcher once under the same label, regardless of RELAY_WORKERS:
#
#     - targets: ["10.0.0.11:8080", "10.0.0.12:8080"]
#       labels:
#         installation: production

global:
  scrape_interval: 5s
  evaluation_interval: 15s

rule_files:
  - rules/*.yml

scrape_configs:
  - job_name: relay-gateway
    static_configs:
      - targets: ["gateway:8080"]
        labels:
          installation: compose
      - targets: ["host.docker.internal:8080"]
        labels:
          installation: host

  - job_name: relay-dispatcher
    static_configs:
      - targets: ["dispatcher:9091"]
        labels:
          installation: compose
      - targets: ["host.docker.internal:9091"]
        labels:
          installation: host
