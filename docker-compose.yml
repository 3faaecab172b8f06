# The demonstration stack on one machine: docker compose up --build
# It needs Compose 2.24 or newer. For production, add ops/compose/production.yml.
#
# Put Relay's settings in a .env file in this directory. You can set these variables there or in the shell:
#   POSTGRES_PASSWORD, POSTGRES_RELAY_PASSWORD   passwords for a new database (default: relay)
#   RECEIVERS_SUBNET                             network allowed for deliveries (default: 172.31.99.0/24)
#   GATEWAY_ADDRESS                              where to publish the gateway (default: 127.0.0.1:8080)
#   SETTINGS_FILE                                the file with Relay's settings, if you use --env-file (default: .env)
name: relay

x-logging: &logging {driver: json-file, options: {max-size: 10m, max-file: "5"}}

x-relay: &relay
  restart: unless-stopped
  logging: *logging
  init: true # Handles signals from the moment the container starts.
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  extra_hosts: ["host.docker.internal:host-gateway"]
  deploy: {resources: {limits: {memory: 1G}}}

x-env-file: &env-file [{path: "${SETTINGS_FILE:-.env}", required: false}]

# These take precedence over .env. Relay treats an empty value as unset.
x-settings: &settings
  DATABASE_URL: postgresql://relay@postgres:5432/relay
  PGPASSWORD: ${POSTGRES_RELAY_PASSWORD:-relay} # Outside the URL, so that it needs no percent-encoding.
  RELAY_SECRET_KEYS_FILE: /keys/secret.key
  RELAY_BIND: 0.0.0.0:8080
  RELAY_METRICS_BIND: 0.0.0.0:9091
  # In .env, these describe a Relay or a database on the host.
  DATABASE_URL_FILE: ""
  PGSSLMODE: prefer
  PGSSLROOTCERT: ""
  RELAY_API_POOLER_URL: ""
  RELAY_API_POOLER_URL_FILE: ""
  RELAY_SECRET_KEYS: ""
  RELAY_TLS_CERT: ""
  RELAY_TLS_KEY: ""
  RELAY_TLS_CLIENT_CA: ""
  RELAY_URL: ""
  RELAY_API_KEY: ""
  RELAY_API_KEY_FILE: ""
  RELAY_TENANT: ""
  POSTGRES_PASSWORD: "" # Relay must not get the superuser's password.
  # Production receivers are public and use HTTPS on port 443. The test receiver is private and uses HTTP, so these
  # settings allow only its network and port. Other private addresses, including PostgreSQL and Relay, stay blocked.
  RELAY_EGRESS_ALLOW_CIDRS: ${RELAY_EGRESS_ALLOW_CIDRS:-${RECEIVERS_SUBNET:-172.31.99.0/24}}
  RELAY_REQUIRE_HTTPS: ${RELAY_REQUIRE_HTTPS:-false}
  RELAY_ALLOWED_PORTS: ${RELAY_ALLOWED_PORTS:-443,9099}

services:
  postgres:
    image: postgres:18-trixie # Another Debian release could sort text differently, which would invalidate indexes.
    restart: unless-stopped
    logging: *logging
    environment:
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-relay}
      POSTGRES_RELAY_PASSWORD: ${POSTGRES_RELAY_PASSWORD:-relay}
    volumes: ["postgres:/var/lib/postgresql"]
    configs: [{source: role, target: /docker-entrypoint-initdb.d/role.sql}]
    ports: ["127.0.0.1:5433:5432"]
    networks: [inner]
    shm_size: 256mb
    stop_grace_period: 60s
    deploy: {resources: {limits: {memory: 2G}}}
    healthcheck:
      # Check over TCP, because the server responds on its Unix socket while it is still initializing.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=relay, --dbname=relay]
      interval: 2s
      timeout: 5s
      retries: 60

  init:
    <<: *relay
    build: {context: ., target: gateway}
    image: relay-init # Two services that build the same tag race with each other.
    restart: "no"
    entrypoint: [python, -I, /opt/relay/prepare.py]
    command: []
    env_file: *env-file
    environment: {<<: *settings, API_KEY_FILE: /keys/api.key}
    volumes: ["keys:/keys"]
    networks: [inner]
    healthcheck: {disable: true}
    depends_on:
      postgres: {condition: service_healthy}

  gateway:
    <<: *relay
    build: {context: ., target: gateway}
    image: relay-gateway
    env_file: *env-file
    environment: {<<: *settings, RELAY_API_KEY_FILE: /keys/api.key} # For: docker compose exec gateway relay ...
    volumes: ["keys:/keys:ro", "spool:/var/tmp"] # Large vendor requests wait on disk. The spool needs no backup.
    ports: ["${GATEWAY_ADDRESS:-127.0.0.1:8080}:8080"]
    networks: [inner, receivers]
    stop_grace_period: 40s
    healthcheck:
      test: [CMD, python, -I, /opt/relay/healthy.py, "8080", "/readyz?for=intake"]
      interval: 5s
      timeout: 5s
      start_period: 60s
    depends_on:
      init: {condition: service_completed_successfully}
      postgres: {condition: service_healthy}

  dispatcher:
    <<: *relay
    build: {context: ., target: dispatcher}
    image: relay-dispatcher
    env_file: *env-file
    environment: *settings
    volumes: ["keys:/keys:ro"]
    ports: ["127.0.0.1:9091:9091"]
    networks: [inner, receivers]
    stop_grace_period: 40s
    depends_on:
      init: {condition: service_completed_successfully}
      postgres: {condition: service_healthy}

  testkit:
    <<: *relay
    build: {context: ., target: testkit}
    image: relay-testkit
    ports: ["127.0.0.1:9099:9099"]
    networks: [receivers]

  # To monitor a Relay that runs on the host, start only these two: docker compose up --build prometheus grafana
  prometheus:
    build: ops/prometheus
    restart: unless-stopped
    logging: *logging
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus]
    volumes: ["prometheus:/prometheus"]
    ports: ["127.0.0.1:9090:9090"]
    networks: [inner]
    extra_hosts: ["host.docker.internal:host-gateway"]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    deploy: {resources: {limits: {cpus: "1", memory: 1G}}}
    healthcheck:
      test: [CMD, wget, --quiet, --spider, "http://127.0.0.1:9090/-/ready"]
      interval: 5s
      timeout: 5s
      start_period: 30s

  grafana:
    build: ops/grafana
    restart: unless-stopped
    logging: *logging
    volumes: ["grafana:/var/lib/grafana"]
    ports: ["127.0.0.1:3000:3000"]
    networks: [inner]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    deploy: {resources: {limits: {cpus: "1", memory: 1G}}}
    healthcheck:
      test: [CMD, wget, --quiet, --spider, "http://127.0.0.1:3000/api/health"]
      interval: 5s
      timeout: 5s
      start_period: 60s
    depends_on:
      prometheus: {condition: service_healthy}

# No service mounts a file of the clone, because its user might not be allowed to read it.
configs:
  # Creates Relay's role and database when the volume is first initialized. The role owns its database and is not a
  # superuser. It needs pg_monitor to read standby progress for quorum checks.
  role:
    content: |
      \getenv password POSTGRES_RELAY_PASSWORD
      create role relay login password :'password';
      grant pg_monitor to relay;
      create database relay owner relay;
      revoke all on database relay from public;

networks:
  inner: {}
  receivers:
    ipam:
      config: [{subnet: "${RECEIVERS_SUBNET:-172.31.99.0/24}"}]

volumes:
  keys: {}
  spool: {}
  postgres: {}
  prometheus: {}
  grafana: {}
