# The Compose stack's Grafana. The files are copied for the same reasons as in ../prometheus/Dockerfile.
# They stay out of /var/lib/grafana, where the volume would keep their first version.
FROM grafana/grafana:13.4.1
COPY --chown=472:0 . /etc/grafana
