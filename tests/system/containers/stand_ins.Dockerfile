# Stand-ins for the base images, for an engine that cannot reach a registry. Each has the real image's user and paths.
# `stand-in-base` has Debian's Prometheus, conda-forge's Python and PostgreSQL, and the wheels of the lock files.
# `stand-in-previous-base` has only the wheels, and the Debian and Python of the previous release's image.
ARG BASE=stand-in-base
FROM ${BASE} AS python
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin PIP_NO_INDEX=1 PIP_FIND_LINKS=/image-wheels PIP_IGNORE_INSTALLED=1
# pip needs this bundle. The packages were only unpacked, so nothing has created it.
RUN cat /usr/share/ca-certificates/mozilla/*.crt > /etc/ssl/certs/ca-certificates.crt

FROM python AS postgres
RUN useradd --uid 999 postgres && install -d -o postgres /var/lib/postgresql
COPY --chmod=755 <<'SCRIPT' /usr/local/bin/docker-entrypoint.sh
#!/bin/sh -e
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --auth=trust --encoding=UTF8
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  pg_ctl --wait --options="-c listen_addresses=''" start
  for script in /docker-entrypoint-initdb.d/*.sql; do psql --set=ON_ERROR_STOP=1 --file="$script"; done
  pg_ctl --wait stop
fi
exec "$@" -c 'listen_addresses=*'
SCRIPT
ENV PATH=/opt/postgresql/bin:$PATH PGDATA=/var/lib/postgresql/18/docker
USER postgres
STOPSIGNAL SIGINT
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["postgres"]

FROM python AS prometheus
RUN ln -s busybox /usr/bin/wget && install -d -o nobody /prometheus
USER nobody
WORKDIR /prometheus
ENTRYPOINT ["prometheus"]

# This only passes the health check.
FROM python AS grafana
RUN ln -s busybox /usr/bin/wget && install -D /dev/null /www/api/health
USER 472
STOPSIGNAL SIGKILL
ENTRYPOINT ["busybox", "httpd", "-f", "-p", "3000", "-h", "/www"]

# Kubernetes runs this in each pod, to hold its namespaces.
FROM python AS pause
USER 65535
ENTRYPOINT ["sleep", "infinity"]
