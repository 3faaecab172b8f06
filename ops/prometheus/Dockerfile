# The Compose stack's Prometheus. Unlike mounted files, copies are readable whatever their modes are in the clone, and
# `docker compose up --build` replaces the container when they change.
# Use a long-term support release. The others get fixes for only six weeks.
FROM prom/prometheus:v3.13.7
COPY --chown=65534:65534 . /etc/prometheus
