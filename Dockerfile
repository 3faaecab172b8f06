# `docker build .` builds the last stage, which runs all of Relay. For one role, add --target gateway, dispatcher or testkit.
# For production, pin a digest: PYTHON=python@sha256:...
ARG PYTHON=python:3.15-slim-trixie

FROM ${PYTHON} AS builder
WORKDIR /src
ENV PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1 PIP_ROOT_USER_ACTION=ignore
COPY requirements.lock requirements/dev.lock ./
# Keep pip and the build tools (pinned in the development lock file) out of the final images.
RUN python -m venv --without-pip /opt/relay \
    && python -m pip --python /opt/relay/bin/python install --require-hashes --no-deps -r requirements.lock
# A clone from before .gitattributes may have CRLF line endings, and any clone may have files that only their owner can read.
RUN sed -n 's/\r$//; /^setuptools==/,/[^\\]$/p' dev.lock > build.lock \
    && python -m pip install --require-hashes --no-deps -r build.lock
COPY pyproject.toml setup.py README.md LICENSE ./
COPY ops ops
COPY docs/operations.md docs/
COPY clients/python/src clients/python/src
COPY src src
RUN python -m pip wheel --no-deps --no-build-isolation --wheel-dir wheels . \
    && python -m pip --python /opt/relay/bin/python install --no-deps --no-index wheels/relay_webhooks-*.whl
RUN sed -i 's/\r$//' ops/docker/entrypoint.py \
    && install -D --mode=0755 ops/docker/entrypoint.py /opt/relay/container/relay \
    && install --mode=0644 ops/docker/healthy.py ops/compose/prepare.py /opt/relay

FROM ${PYTHON} AS runtime
# PostgreSQL needs nss_wrapper to create a database under a user ID that has no name. Debian drops old versions, so none is pinned.
# hadolint ignore=DL3008
RUN ls /usr/lib/*/libnss_wrapper.so 2>/dev/null \
    || { apt-get update && apt-get install --yes --no-install-recommends libnss-wrapper && rm -rf /var/lib/apt/lists/*; }
# Docker and OpenShift put such a user in group 0.
RUN groupadd --gid 10001 relay \
    && useradd --uid 10001 --gid 10001 --home-dir /var/lib/relay --shell /usr/sbin/nologin relay \
    && install --directory --owner=10001 --group=10001 --mode=0700 /keys \
    && install --directory --owner=10001 --group=0 --mode=0770 /var/lib/relay /backups
# The base image has no bytecode, so every command and health check would compile the standard library again.
RUN python -m compileall -q -x '/(site-packages|tests?)/' "$(python -c 'import sysconfig; print(sysconfig.get_path("stdlib"))')"
COPY --from=builder /opt/relay /opt/relay
LABEL org.opencontainers.image.title="Relay" \
    org.opencontainers.image.description="Send and receive webhooks, with a receipt for every event" \
    org.opencontainers.image.licenses="MIT" \
    org.opencontainers.image.version="0.15.0"
ENV PATH=/opt/relay/bin:$PATH PYTHONDONTWRITEBYTECODE=1 PYTHONUNBUFFERED=1
WORKDIR /var/lib/relay
# Use a numeric ID, so that the container runtime can verify that the user is not root.
USER 10001:10001
ENTRYPOINT ["relay"]

FROM runtime AS gateway
ENV RELAY_BIND=0.0.0.0:8080
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["python", "-I", "/opt/relay/healthy.py", "8080", "/healthz"]
CMD ["gateway"]

FROM runtime AS dispatcher
ENV RELAY_METRICS_BIND=0.0.0.0:9091
EXPOSE 9091
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["python", "-I", "/opt/relay/healthy.py", "9091", "/healthz"]
CMD ["dispatcher"]

FROM runtime AS testkit
ENV RELAY_TESTKIT_BIND=0.0.0.0:9099
EXPOSE 9099
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["python", "-I", "/opt/relay/healthy.py", "9099", "/"]
CMD ["admin", "testkit"]

# There is no VOLUME instruction. An anonymous volume is not reused by the next container, and would hide the warning about that.
FROM runtime AS relay
ENV PATH=/opt/relay/container:$PATH RELAY_DATA_DIR=/var/lib/relay
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=5s --start-period=5m CMD ["python", "-I", "/opt/relay/healthy.py"]
CMD ["up", "--single-process"]
