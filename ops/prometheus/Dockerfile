# The Compose stack's Prometheus. Unlike mounted files, copies are readable whatever their modes are in the clone, and
# `docker compose up --build` replaces the container when they change.
FROM prom/prometheus:v3.5.0
COPY --chown=65534:65534 . /etc/prometheus
