"""Relay works in a shell that is set up for a company's proxy, another database and a private CA."""

import json
import signal
import socket
import subprocess
import sys

import psycopg
import pytest

from relay_client import outbox
from tests.docs.tree import ROOT
from tests.support.certificates import issue
from tests.support.installation import LOOPBACK, START_SECONDS, Installation, add_endpoint
from tests.support.outbox import sql_enqueue
from tests.support.servers.collector import Collector

REMOTE = "127.1"
"""A spelling of 127.0.0.1 that the command treats as a remote host."""

MANAGED_DATABASE = {
    "PGUSER": "analyst",
    "PGPASSWORD": "another",
    "PGDATABASE": "warehouse",
    "PGSSLMODE": "verify-full",
    "PGSSLROOTCERT": "system",
    "PGSSLNEGOTIATION": "direct",
    "PGTARGETSESSIONATTRS": "standby",
    "PGOPTIONS": "-c default_transaction_read_only=on",
}

# These variables do apply to the application's own database, so its URL overrides them.
WRITABLE = "&target_session_attrs=any&options=-cdefault_transaction_read_only%3Doff"


@pytest.fixture
def certificate(tmp_path):
    """A server certificate from a CA without key usage."""
    return issue(tmp_path, LOOPBACK, REMOTE)


@pytest.fixture
def collector(certificate):
    with Collector(tls=certificate.context()) as running:
        yield running


@pytest.fixture
def machine(tmp_path, certificate, collector):
    """An installation with the embedded database, whose every command has the awkward variables."""
    (elsewhere := tmp_path / "elsewhere").mkdir()
    other_ca = str(issue(elsewhere, "example.com").ca_file)
    with socket.socket() as dead_proxy:
        dead_proxy.bind((LOOPBACK, 0))
        proxy = f"{LOOPBACK}:{dead_proxy.getsockname()[1]}"
        variables = {
            **MANAGED_DATABASE,
            "PGHOST": str(elsewhere),
            "HTTP_PROXY": f"http://{proxy}",
            "ALL_PROXY": f"socks5://{proxy}",
            "NO_PROXY": f"localhost,{REMOTE},fd12:3456::/64",
            "SSL_CERT_FILE": str(certificate.ca_file),
            "REQUESTS_CA_BUNDLE": other_ca,
            "CURL_CA_BUNDLE": other_ca,
            "OTEL_EXPORTER_OTLP_CERTIFICATE": str(certificate.ca_file),
            "RELAY_OTLP_ENDPOINT": collector.url.replace(LOOPBACK, REMOTE),
        }
        installation = Installation(tmp_path, None, variables)
        try:
            yield installation
        finally:
            installation.close()


def relay(machine, *arguments):
    done = machine.run(*arguments)
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_the_main_jobs_work(machine, certificate, collector, receiver, shared_dsn):
    quickstart = machine.up("--dev", "--demo")
    shown = quickstart.wait_for(lambda line: "demonstration" in line, START_SECONDS, "shows a receipt")
    assert shown["demonstration"]["outcome"] == "delivered"
    add_endpoint(quickstart, receiver.url(), event_types=["order.paid"])

    key = machine.create_key()
    gateway = machine.gateway(tls_cert=str(certificate.certificate), tls_key=str(certificate.key))
    machine.environment |= {"RELAY_URL": gateway.url.replace(LOOPBACK, REMOTE), "RELAY_API_KEY": key}
    (payload := machine.directory / "order.json").write_text('{"from": "relay send"}')
    relay(machine, "send", "order.paid", str(payload))

    with psycopg.connect(shared_dsn, autocommit=True) as application:
        outbox.create_table(application)
        sql_enqueue(application, type="order.paid", payload='{"from": "relay-outbox"}')
        subprocess.run(
            [sys.executable, "-m", "relay_client", "forward", "--once", "--database-url", shared_dsn + WRITABLE],
            env={**machine.environment, "PYTHONPATH": str(ROOT / "clients/python/src")},
            timeout=START_SECONDS,
            check=True,
        )
        sql_enqueue(application, type="order.paid", payload='{"from": "relay forward"}')
    forwarder = machine.forward(shared_dsn + WRITABLE)
    receiver.wait_for(3, START_SECONDS)
    forwarder.signal(signal.SIGTERM)
    assert forwarder.wait() == 0
    assert {json.loads(body)["from"] for body in receiver.bodies()} == {"relay send", "relay-outbox", "relay forward"}

    backup = machine.directory / "relay.dump"
    relay(machine, "admin", "backup", str(backup))
    assert backup.read_bytes().startswith(b"PGDMP")
    assert collector.wait_for_spans(1)
