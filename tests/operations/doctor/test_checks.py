"""Tests for `relay doctor`. Where possible, each test causes the real failure that it checks for."""

import asyncio
import json
import re
import shutil
import socket
import ssl
from collections import namedtuple
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, closing, contextmanager
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import asyncpg
import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa

from relay.app.dispatcher import send_limits
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import EndpointConfig
from relay.net import CaBundleNotFound
from relay.operations.doctor import Finding, Level, findings, machine, receivers, run_checks
from relay.operations.doctor.backlog import diagnose_backlog
from relay.operations.doctor.clocks import compare_clocks
from relay.operations.doctor.database import _version as check_version
from relay.operations.doctor.findings import with_timeout
from relay.operations.doctor.gateway import diagnose_gateway
from relay.operations.doctor.receivers import diagnose_receivers
from relay.operations.reencryption import reencrypt
from relay.portability.tls import client_context
from relay.settings import BindAddress, Settings, read
from relay.store.db.database import Database
from relay.store.encryption.keys import register_keys
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.config import EndpointStore
from relay.store.maintenance.health import DISPATCHER, HealthStore
from relay.store.maintenance.retention import DEFAULT_RETENTION, Retention
from relay.store.maintenance.service_settings import save_service_settings
from relay.store.notices.setup import NoticeSetup
from relay.transports.registry import transport_for_url
from tests.cli.scripted_api import scripted
from tests.operations.doctor.running import own_ports, run_doctor
from tests.services.signals.doctor import local_doctor
from tests.store.db.sessions import guest_dsn
from tests.store.harness import Harness
from tests.support import certificates
from tests.support.database import Server
from tests.support.deliveries import new_id
from tests.support.forbidden import SPELLINGS, ConnectionTrap
from tests.support.installation import LOOPBACK, NO_CA_CONTEXT, free_port
from tests.support.messages import numbers
from tests.support.partitions import create_partition, prune_day
from tests.support.servers.cluster import Cluster
from tests.support.servers.scripted_dns import NxDomain, Records, ScriptedDns
from tests.support.servers.scripted_server import ScriptedServer, responding

PRIVATE = {"RELAY_ALLOW_PRIVATE_ENDPOINTS": "true"}
NOW = datetime(2026, 1, 31, tzinfo=UTC)
TIMEOUT_SECONDS = 60.0
CLOSED_PORT = f"http://{LOOPBACK}:1/"


@pytest.fixture(scope="module")
def name_server():
    with ScriptedDns(lambda name, _: Records([LOOPBACK]) if name == "receiver.test" else NxDomain()) as server:
        yield server


@pytest.fixture(autouse=True)
def _resolve_on_loopback(name_server, monkeypatch):
    """Keep the doctor away from the system's resolver."""

    def scripted_limits(settings):
        limits = send_limits(settings)
        resolver = replace(limits.resolver, servers=(name_server.address,), timeout_seconds=TIMEOUT_SECONDS)
        return replace(limits, resolver=resolver)

    monkeypatch.setattr(receivers, "send_limits", scripted_limits)


def level_and_text(finding: Finding) -> tuple[Level, str]:
    return finding.level, finding.text


async def test_overly_broad_egress_networks_are_a_warning(shared_dsn: str) -> None:
    level, text = level_and_text((await run_doctor(shared_dsn, RELAY_EGRESS_ALLOW_CIDRS="0.0.0.0/0"))["settings"])
    assert (level, "0.0.0.0/0" in text) == (Level.WARNING, True)


async def test_fresh_installation_only_lacks_its_processes(shared_dsn: str) -> None:
    found = await run_doctor(shared_dsn)
    errors = [name for name, each in found.items() if each.level is not Level.OK]
    assert errors == ["gateway", "quorum", "dispatcher"]
    assert (found["quorum"].level, "fsync=off" in found["quorum"].text) == (Level.WARNING, True)  # The test server's.
    assert "`relay dispatcher`" in found["dispatcher"].text
    assert {
        "settings",
        "authorities",
        "database",
        "role",
        "size",
        "backups",
        "connections",
        "schema",
        "keys",
        "quorum",
        "endpoints",
    } <= set(found)


async def test_unconfigured_quorum_is_an_error_naming_the_setting(shared_dsn: str) -> None:
    level, text = level_and_text((await run_doctor(shared_dsn, RELAY_JOURNAL_QUORUM="2"))["quorum"])
    assert level is Level.FAULT
    assert "ANY 1 (" in text


async def test_quorum_is_reported_and_unused_standbys_are_a_warning(cluster: Cluster, cluster_database: str) -> None:
    dsn = cluster.dsn(cluster_database)
    requested = (await run_doctor(dsn, RELAY_JOURNAL_QUORUM="2"))["quorum"]
    assert (requested.level, {2, 3} <= set(numbers(requested.text))) == (Level.OK, True)
    assert (await run_doctor(dsn))["quorum"].level is Level.OK
    unused = (await run_doctor(f"{dsn}&synchronous_commit=local"))["quorum"]
    assert (unused.level, "synchronous_commit" in unused.text) == (Level.WARNING, True)


async def test_dispatcher_with_recent_heartbeat_is_ok(database_dsn: str, database: Database) -> None:
    await HealthStore(database).record_heartbeat(new_id(), DISPATCHER)
    assert (await run_doctor(database_dsn))["dispatcher"].level is Level.OK


async def test_dispatcher_with_stale_heartbeat_is_an_error(database_dsn: str, database: Database) -> None:
    await HealthStore(database).record_heartbeat(new_id(), DISPATCHER)
    async with database.connection() as connection:
        await connection.execute("update heartbeats set reported_at = now() - interval '31 seconds'")
    level, text = level_and_text((await run_doctor(database_dsn))["dispatcher"])
    assert level is Level.FAULT
    assert numbers(text)[0] >= 31


async def test_unreachable_database_is_one_error_without_password() -> None:
    found = await run_doctor(f"postgresql://relay:hunter2@{LOOPBACK}:1/relay")
    level, text = level_and_text(found["database"])
    assert level is Level.FAULT
    assert "DATABASE_URL" in text
    assert "hunter2" not in text
    assert "schema" not in found


async def test_wrong_password_is_reported(shared_dsn: str, database_server: Server) -> None:
    found = await run_doctor(await guest_dsn(shared_dsn, database_server, "not this"))
    assert found["database"].level is Level.FAULT
    assert found["database"].text != (await run_doctor(f"postgresql://relay@{LOOPBACK}:1/relay"))["database"].text
    assert "password" in found["database"].text  # This word comes from PostgreSQL's error.


async def test_unfinished_upgrade_is_reported(database_dsn: str) -> None:
    old = await asyncpg.connect(database_dsn, server_settings={"application_name": "relay dispatcher claims"})
    try:
        found = await run_doctor(database_dsn)
    finally:
        await old.close()
    assert found["upgrade"].level is Level.WARNING


async def test_unmigrated_database_suggests_migrate(database_server: Server) -> None:
    async with own_database(database_server) as dsn:
        found = await run_doctor(dsn)
    assert level_and_text(found["schema"])[0] is Level.FAULT
    assert "`relay migrate`" in found["schema"].text
    assert "keys" not in found


@asynccontextmanager
async def own_database(server: Server) -> AsyncIterator[str]:
    name = f"relay_doctor_{new_id().hex}"
    await server.run(f"create database {name}")
    yield server.dsn(name)
    await server.run(f"drop database {name} with (force)")


async def test_role_without_ownership_reports_missing_privileges(shared_dsn: str, database_server: Server) -> None:
    found = await run_doctor(await guest_dsn(shared_dsn, database_server, "guest"))
    assert "OWNER TO relay_guest" in found["role"].text
    assert "acks_counted" in found["schema"].text
    assert (found["role"].level, found["schema"].level) == (Level.FAULT, Level.FAULT)


async def test_too_few_connections_is_an_error(shared_dsn: str) -> None:
    found = await run_doctor(shared_dsn, RELAY_WORKERS="64", RELAY_DATABASE_POOL="100")
    assert found["connections"].level is Level.FAULT
    assert "RELAY_WORKERS" in found["connections"].text


@pytest.mark.parametrize(("version", "level"), [("14.12", Level.FAULT), ("15.0", Level.OK), ("18.1", Level.OK)])
def test_postgres_before_15_is_too_old(version: str, level: Level) -> None:
    (found,) = check_version(version, int(version.partition(".")[0]))
    assert found.level is level


async def count_key_marks(database: Database) -> int:
    async with database.connection() as connection:
        return int(await connection.fetchval("select count(*) from key_marks"))


async def test_foreign_keys_are_an_error_and_leave_no_mark(database_dsn: str, database: Database) -> None:
    assert (await run_doctor(database_dsn))["keys"].level is Level.OK
    assert await count_key_marks(database) == 0
    key = new_key()
    await register_keys(database, Vault([key]))
    found = await run_doctor(database_dsn)
    assert found["keys"].level is Level.FAULT
    assert "RELAY_SECRET_KEYS" in found["keys"].text
    both = f"{new_key().expose()},{key.expose()}"
    assert (await run_doctor(database_dsn, RELAY_SECRET_KEYS=both))["keys"].level is not Level.FAULT
    assert await count_key_marks(database) == 1


async def test_key_rotation_progress_is_reported(database_dsn: str, database: Database) -> None:
    old, new = new_key(), new_key()
    harness = Harness.for_database(database, vault=Vault([old]))
    await register_keys(database, Vault([old]))
    await harness.add_endpoint()
    both = f"{new.expose()},{old.expose()}"
    level, text = level_and_text((await run_doctor(database_dsn, RELAY_SECRET_KEYS=both))["keys"])
    assert level is Level.WARNING
    assert numbers(text) == [1]
    assert "`relay admin reencrypt`" in text
    await reencrypt(
        read({"DATABASE_URL": database_dsn, "RELAY_SECRET_KEYS": both}),
        give_up=False,
        on_progress=lambda *_: None,
        log=print,
    )
    level, text = level_and_text((await run_doctor(database_dsn, RELAY_SECRET_KEYS=both))["keys"])
    assert level is Level.WARNING
    assert Vault([old]).newest.hex()[:8] in text
    assert (await run_doctor(database_dsn, RELAY_SECRET_KEYS=new.expose()))["keys"].level is Level.OK


async def test_undecryptable_secrets_are_counted(database_dsn: str, database: Database) -> None:
    await Harness.for_database(database, vault=Vault([new_key()])).add_endpoint()
    level, text = level_and_text((await run_doctor(database_dsn))["keys"])
    assert level is Level.WARNING
    assert (numbers(text), "`relay admin reencrypt`" in text) == ([1], True)


async def test_new_key_listed_after_old_key_is_ok(database_dsn: str, database: Database) -> None:
    old = new_key()
    await register_keys(database, Vault([old]))
    await Harness.for_database(database, vault=Vault([old])).add_endpoint()
    both = f"{old.expose()},{new_key().expose()}"
    assert (await run_doctor(database_dsn, RELAY_SECRET_KEYS=both))["keys"].level is Level.OK


@pytest.mark.parametrize("is_local", [True, False])
async def test_without_a_database_nothing_local_passes_or_fails(tmp_path: Path, is_local: bool) -> None:
    with json_server({"ready": False, "checks": {"database": "down"}}, status=503) as url:
        settings = read({"RELAY_DATA_DIR": str(tmp_path), "RELAY_URL": url, **own_ports()})
        found = await run_checks(settings, endpoint=None, is_local=is_local, verify=NO_CA_CONTEXT)
    checked = {each.check: each.level for each in found if each.level is not Level.SKIPPED}
    assert checked == {"gateway": Level.FAULT, "gateway clock": Level.OK}
    assert {"database", "settings", "authorities", "disk", "customers"} <= {each.check for each in found}


@contextmanager
def json_server(document: Any, status: int = 200, date: datetime | None = None) -> Iterator[str]:
    """Run an HTTP server that returns this JSON document and Date header for every GET."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = json.dumps(document).encode()
            self.send_response(status)
            self.send_header("content-length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def date_time_string(self, timestamp: float | None = None) -> str:  # noqa: ARG002 - the base class defines this signature
            return super().date_time_string((date or datetime.now(UTC)).timestamp())

        def log_message(self, *_: object) -> None:
            """Suppress the access log."""

    with HTTPServer((LOOPBACK, 0), Handler) as server:
        thread = Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True)
        thread.start()
        yield f"http://{LOOPBACK}:{server.server_port}"
        server.shutdown()


async def test_unready_gateway_reports_each_failed_check() -> None:
    document = {"ready": False, "checks": {"database": "ok", "queue": "the oldest is late", "dispatcher": "none"}}
    with json_server(document, status=503) as url:
        found = await diagnose_gateway(url, verify=NO_CA_CONTEXT)
    texts = [each.text for each in found.findings if each.level is Level.FAULT]
    assert texts == ["queue: the oldest is late", "dispatcher: none"]


@pytest.mark.parametrize("document", [{"hello": "world"}, ["ready"], {"ready": True, "checks": None}])
async def test_other_service_at_relay_url_is_an_error(document: Any) -> None:
    with json_server(document) as url:
        found = await diagnose_gateway(url, verify=NO_CA_CONTEXT)
    assert not found.is_relay
    assert (found.findings[0].level, "RELAY_URL" in found.findings[0].text) == (Level.FAULT, True)


async def test_gateway_clock_skew_is_a_warning() -> None:
    ready = {"ready": True, "checks": {"database": "ok"}}
    with json_server(ready, date=datetime.now(UTC) - timedelta(hours=1)) as url:
        found = await diagnose_gateway(url, verify=NO_CA_CONTEXT)
    (clock,) = [each for each in found.findings if each.check == "gateway clock"]
    assert clock.level is Level.WARNING
    assert numbers(clock.text)[0] > 3_500


@pytest.mark.parametrize("off", [0.0, 1.9, -1.9])
def test_clocks_may_differ_by_two_seconds(off: float) -> None:
    theirs = NOW + timedelta(seconds=off)
    assert compare_clocks("database", (theirs, theirs), NOW, NOW).level is Level.OK


@pytest.mark.parametrize("off", [3, 700])
def test_a_larger_clock_difference_is_reported_with_its_size_and_direction(off: int) -> None:
    timestamps = (NOW + timedelta(seconds=off), NOW - timedelta(seconds=off))
    ahead, behind = (compare_clocks("database", (theirs, theirs), NOW, NOW) for theirs in timestamps)
    assert [(each.level, numbers(each.text)) for each in (ahead, behind)] == [(Level.WARNING, [off])] * 2
    assert ahead.text != behind.text


def test_response_latency_is_not_counted_as_skew() -> None:
    late = NOW + timedelta(seconds=30)
    assert compare_clocks("gateway", (late, late), NOW, late).level is Level.OK


def port_of(bound: socket.socket) -> BindAddress:
    return BindAddress(LOOPBACK, bound.getsockname()[1])


def test_port_is_reported_as_free_relay_or_taken() -> None:
    (free,) = machine.diagnose_port(BindAddress(LOOPBACK, free_port()), "RELAY_BIND")
    assert free.level is Level.OK
    with json_server({"status": "ok"}) as url:
        (other,) = machine.diagnose_port(BindAddress(LOOPBACK, int(url.rpartition(":")[2])), "RELAY_BIND")
    assert other.level is Level.FAULT
    with json_server({"status": 405, "code": "method_not_allowed"}, 405) as url:
        (ours,) = machine.diagnose_port(
            BindAddress(LOOPBACK, int(url.rpartition(":")[2])), "RELAY_BIND", within=TIMEOUT_SECONDS
        )
    assert (ours.level, url in ours.text) == (Level.OK, True)
    with closing(socket.create_server((LOOPBACK, 0))) as unrelated:
        (taken,) = machine.diagnose_port(port_of(unrelated), "RELAY_BIND", within=0.05)
        (unneeded,) = machine.diagnose_port(port_of(unrelated), "RELAY_TESTKIT_BIND", required=False, within=0.05)
    assert (taken.level, unneeded.level) == (Level.FAULT, Level.WARNING)
    assert "RELAY_BIND" in taken.text


def test_relay_that_serves_tls_is_recognized_on_its_port(tmp_path) -> None:
    body = b'{"status": 405, "code": "method_not_allowed"}'
    response = b"HTTP/1.1 405 Method Not Allowed\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body)
    with ScriptedServer(responding(response), tls=certificates.issue(tmp_path, LOOPBACK).context()) as server:
        (ours,) = machine.diagnose_port(BindAddress(LOOPBACK, server.port), "RELAY_BIND", within=TIMEOUT_SECONDS)
    assert (ours.level, "https://" in ours.text) == (Level.OK, True)


@pytest.mark.isolated
def test_port_in_use_reports_address_where_relay_responded() -> None:
    """The running Relay may be bound to fewer addresses than this shell's setting specifies."""
    with json_server({"status": 404, "code": "not_found"}, 404) as url:
        port = int(url.rpartition(":")[2])
        (ours,) = machine.diagnose_port(BindAddress("0.0.0.0", port), "RELAY_METRICS_BIND", within=TIMEOUT_SECONDS)
    assert (ours.level, url in ours.text) == (Level.OK, True)


async def test_database_and_gateway_clocks_are_separate_checks(shared_dsn: str) -> None:
    with json_server({"ready": True, "checks": {"database": "ok"}}) as url:
        found = await run_doctor(shared_dsn, RELAY_URL=url)
    assert {"database clock", "gateway clock"} <= set(found)


async def test_gateway_without_database_is_one_error() -> None:
    document = {"database": "no response", "queue": "it is not known", "dispatcher": "it is not known"}
    with json_server({"ready": False, "checks": document}, status=503) as url:
        found = await diagnose_gateway(url, verify=NO_CA_CONTEXT)
    assert [document["database"] in each.text for each in found.findings if each.level is Level.FAULT] == [True]


async def test_untrusted_gateway_certificate_suggests_ssl_cert_file(tmp_path: Path) -> None:
    server = certificates.issue(tmp_path, LOOPBACK)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(server.certificate, server.key)
    with scripted(lambda _: (200, {"ready": True, "checks": {"database": "ok"}}), context) as api:
        unrelated = await diagnose_gateway(api.url)
        trust = client_context(cafile=str(server.ca_file))
        known = await diagnose_gateway(api.url, verify=trust)
    assert "SSL_CERT_FILE" in unrelated.findings[0].text
    assert (unrelated.is_relay, known.is_relay) == (False, True)


def test_nonlocal_bind_address_is_an_error() -> None:
    (found,) = machine.diagnose_port(BindAddress("192.0.2.1", 8080), "RELAY_BIND")
    assert found.level is Level.FAULT
    assert "RELAY_BIND" in found.text


Usage = namedtuple("Usage", "total used free")  # noqa: PYI024 - mirrors the return type of shutil.disk_usage


@pytest.mark.parametrize(
    ("free_percent", "total", "level"),
    [(50, 100, Level.OK), (9, 100, Level.WARNING), (1, 100, Level.FAULT), (1, 4_000, Level.OK)],
)
def test_low_disk_space_is_reported(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, free_percent: int, total: int, level: Level
) -> None:
    size = total * machine.GIB
    monkeypatch.setattr(shutil, "disk_usage", lambda _: Usage(size, 0, size * free_percent // 100))
    (found,) = machine.diagnose_disk(read({"RELAY_DATA_DIR": str(tmp_path / "not" / "there" / "yet")}))
    assert found.level is level


def test_disk_check_is_skipped_for_external_database() -> None:
    settings = read({"DATABASE_URL": "postgresql://relay@db/relay", "RELAY_SECRET_KEYS": new_key().expose()})
    assert machine.diagnose_disk(settings) == ()


@pytest.mark.parametrize("text", ["", "-----BEGIN CERTIFICATE-----\nnone\n-----END CERTIFICATE-----\n"])
def test_invalid_ca_bundle_is_an_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, text: str) -> None:
    bundle = tmp_path / "bundle.pem"
    bundle.write_text(text)
    monkeypatch.setattr(machine, "find", lambda _: bundle)
    (found,) = machine.diagnose_ca_bundle()
    assert found.level is Level.FAULT
    assert "ca-certificates" in found.text


def test_missing_ca_bundle_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    def find_nothing(_: object) -> Path:
        raise CaBundleNotFound("no certificate authorities at /nowhere")

    monkeypatch.setattr(machine, "find", find_nothing)
    (found,) = machine.diagnose_ca_bundle()
    assert found.level is Level.FAULT


def test_unsupported_broker_url_is_an_error() -> None:
    rejected = machine.diagnose_settings(read({"RELAY_BROKER_URL": "redis+sentinel://cache"}))
    assert [each.level for each in rejected] == [Level.FAULT]


def test_unusable_certificate_is_an_error(tmp_path: Path) -> None:
    settings = read({"RELAY_TLS_CERT": str(tmp_path / "a.pem"), "RELAY_TLS_KEY": str(tmp_path / "b.pem")})
    (found,) = machine.diagnose_certificate(settings)
    assert found.level is Level.FAULT


def test_mismatched_certificate_and_key_give_readable_error(tmp_path: Path) -> None:
    server, other = certificates.issue(tmp_path, "localhost"), tmp_path / "other.key"
    settings = read({"RELAY_TLS_CERT": str(server.certificate), "RELAY_TLS_KEY": str(other)})
    pem = (serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    keys = (ec.generate_private_key(ec.SECP256R1()), rsa.generate_private_key(65537, 2048))
    found = []
    for content in (*(key.private_bytes(*pem) for key in keys), b"none"):
        other.write_bytes(content)
        found += machine.diagnose_certificate(settings)
    wrong_key, wrong_key_type, no_key = found
    assert wrong_key == wrong_key_type != no_key
    assert {(each.level, "RELAY_TLS_KEY" in each.text, "[" in each.text) for each in found} == {
        (Level.FAULT, True, False)
    }


@pytest.mark.parametrize(
    ("begins", "ends", "level"),
    [(-82, 8, Level.OK), (-85, 5, Level.WARNING), (-90, -1, Level.FAULT), (1, 90, Level.FAULT)],
)
def test_the_gateways_own_certificate_has_its_dates_checked(
    tmp_path: Path, begins: int, ends: int, level: Level
) -> None:
    own = certificates.ClientCA(tmp_path).issue("localhost", begins=timedelta(days=begins), ends=timedelta(days=ends))
    settings = read({"RELAY_TLS_CERT": str(own.certificate), "RELAY_TLS_KEY": str(own.key)})
    (found,) = machine.diagnose_certificate(settings)
    assert found.level is level


def settings_with_client_cas(directory: Path, *texts: bytes) -> Settings:
    """Return gateway settings with these client CA certificates."""
    server, clients = certificates.issue(directory, "localhost"), directory / "clients.pem"
    clients.write_bytes(b"".join(texts))
    files = {"CERT": server.certificate, "KEY": server.key, "CLIENT_CA": clients}
    return read({f"RELAY_TLS_{name}": str(path) for name, path in files.items()})


def test_client_cas_are_counted_and_empty_file_is_an_error(tmp_path: Path) -> None:
    one, two = (certificates.ClientCA(tmp_path, name).path.read_bytes() for name in ("one", "two"))
    _, found = machine.diagnose_certificate(settings_with_client_cas(tmp_path, one, two))
    assert (found.level, numbers(found.text.replace(str(tmp_path), ""))) == (Level.OK, [2])
    (found,) = machine.diagnose_certificate(settings_with_client_cas(tmp_path))
    assert found.level is Level.FAULT
    assert "RELAY_TLS_CLIENT_CA" in found.text


def test_expired_client_cas_are_a_warning(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    settings = settings_with_client_cas(tmp_path, certificates.ClientCA(tmp_path).path.read_bytes())
    monkeypatch.setattr("relay.operations.doctor.machine.time.time", lambda: 4e9)
    _, found = machine.diagnose_certificate(settings)
    assert found.level is Level.WARNING
    assert numbers(found.text.replace(str(tmp_path), "")) == [1, 1]


def test_overly_broad_trusted_proxies_are_a_warning() -> None:
    (found,) = machine.diagnose_settings(read({"RELAY_TRUSTED_PROXIES": "0.0.0.0/0,10.0.0.1"}))
    assert found.level is Level.WARNING
    assert ("RELAY_TRUSTED_PROXIES" in found.text, "0.0.0.0/0" in found.text, "10.0.0.1" in found.text) == (
        True,
        True,
        False,
    )


async def test_hanging_check_times_out_with_advice() -> None:

    async def hang() -> findings.Findings:
        await asyncio.Event().wait()
        return ()

    (found,) = await with_timeout("database", hang(), "look at its log", within=0.05)
    assert (found.level, numbers(found.text), "look at its log" in found.text) == (Level.FAULT, [0.05], True)


class RecordingListener:
    """A loopback server that records every byte it receives."""

    def __init__(self) -> None:
        self.connections = 0
        self.received = b""

    async def accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        try:
            self.received += await reader.read()
        finally:
            writer.close()


@asynccontextmanager
async def listening(tls: ssl.SSLContext | None = None) -> AsyncIterator[tuple[RecordingListener, int]]:
    listener = RecordingListener()
    async with await asyncio.start_server(listener.accept, LOOPBACK, 0, ssl=tls) as server:
        yield listener, server.sockets[0].getsockname()[1]


async def check_endpoints(
    database: Database, urls: dict[str, str], timeout: float = TIMEOUT_SECONDS, **settings: str
) -> dict[str, Finding]:
    """Create endpoints with these names and URLs, and return their findings."""
    endpoints = EndpointStore(database, Vault([new_key()]))
    for name, url in urls.items():
        config = EndpointConfig(name=name, url=url, transport=transport_for_url(url))
        await endpoints.create("acct_default", new_id(), config, secret_id=new_id(), secret=Secret("whsec_x"))
    found = await diagnose_receivers(
        database, read({**PRIVATE, "RELAY_CONNECT_TIMEOUT_SECS": "10", **settings}), None, within=timeout
    )
    return {each.check.removeprefix("endpoint "): each for each in found}


async def test_reachable_endpoint_is_probed_without_sending_data(database: Database) -> None:
    async with listening() as (listener, port):
        found = await check_endpoints(database, {"ledger": f"http://{LOOPBACK}:{port}/hooks?token=secret"})
    assert (found["ledger"].level, f"{LOOPBACK}:{port}" in found["ledger"].text) == (Level.OK, True)
    assert (listener.connections, listener.received) == (1, b"")


async def test_nothing_to_probe_names_the_option_for_customers(database):
    (found,) = await diagnose_receivers(database, read({}), None)
    assert (found.level, "--endpoint" in found.text) == (Level.OK, True)


async def test_chat_endpoint_probes_its_platform(database: Database) -> None:
    async with listening() as (listener, port):
        bases = {"RELAY_TELEGRAM_URL": f"http://{LOOPBACK}:{port}", "RELAY_DISCORD_URL": f"http://{LOOPBACK}:1/api"}
        found = await check_endpoints(database, {"ops": "telegram://42", "news": "discord://4711"}, **bases)
    assert (found["ops"].level, f"{LOOPBACK}:{port}" in found["ops"].text) == (Level.OK, True)
    assert (found["news"].level, f"{LOOPBACK}:1:" in found["news"].text) == (Level.FAULT, True)
    assert (listener.connections, listener.received) == (1, b"")


async def test_unreachable_endpoints_are_reported(database: Database, name_server: ScriptedDns) -> None:
    port = free_port()
    found = await check_endpoints(database, {"shut": f"http://{LOOPBACK}:{port}/", "nowhere": "http://nowhere.test/"})
    assert {each.level for each in found.values()} == {Level.FAULT}
    assert f"{LOOPBACK}:{port}" in found["shut"].text
    assert "nowhere.test:80" in found["nowhere"].text
    assert "nowhere.test" in {name for name, _ in name_server.queries}


async def test_probe_never_connects_to_blocked_addresses(database: Database) -> None:
    """The reachability probe must not bypass the egress policy."""
    with ConnectionTrap() as trap:
        settings = {
            "RELAY_ALLOW_PRIVATE_ENDPOINTS": "false",
            "RELAY_REQUIRE_HTTPS": "false",
            "RELAY_ALLOWED_PORTS": "*",
        }
        hosts = [*SPELLINGS, "receiver.test"]
        found = await check_endpoints(database, {f"n{n}": trap.url(host) for n, host in enumerate(hosts)}, **settings)
    assert [each.level for each in found.values()] == [Level.FAULT] * len(hosts)
    assert trap.connections == 0


async def test_unparsable_url_is_not_shown(database: Database) -> None:
    """The URL may predate strict validation and may contain a password."""
    found = await check_endpoints(
        database, {"old": "http://user:s3cret@127.0.0.1:1/", "odd": "http://[127.0.0.1]/?s3cret"}
    )
    assert {each.level for each in found.values()} == {Level.FAULT}
    assert not [each.text for each in found.values() if "s3cret" in each.text]


async def test_own_port_is_not_probed_even_if_loopback_is_allowed(database: Database) -> None:
    with ConnectionTrap() as ours, ConnectionTrap() as other:
        settings = {
            "RELAY_ALLOW_PRIVATE_ENDPOINTS": "false",
            "RELAY_REQUIRE_HTTPS": "false",
            "RELAY_ALLOWED_PORTS": "*",
            "RELAY_EGRESS_ALLOW_CIDRS": "127.0.0.0/8",
            "RELAY_BIND": f"127.0.0.1:{ours.port}",
            "RELAY_METRICS_BIND": "127.0.0.1:1",
        }
        urls = {"ours": ours.url("127.0.0.1"), "other": other.url("127.0.0.1")}
        found = await check_endpoints(database, urls, **settings)
        assert (found["ours"].level, found["other"].level) == (Level.FAULT, Level.OK)
        other.wait_for(1)
        assert ours.connections == 0


async def test_untrusted_endpoint_certificate_is_reported(database: Database, tmp_path: Path) -> None:
    issued = certificates.issue(tmp_path, "receiver.test")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(issued.certificate, issued.key)
    async with listening(tls) as (_, port):
        found = await check_endpoints(database, {"self-made": f"https://receiver.test:{port}/"})
    assert found["self-made"].level is Level.FAULT
    assert "unable to get local issuer certificate" in found["self-made"].text


@pytest.mark.parametrize("host", [LOOPBACK, "receiver.test"])
async def test_public_only_endpoint_cannot_use_the_allowed_networks(database: Database, host: str) -> None:
    async with listening() as (_, port):
        settings = {
            "RELAY_ALLOW_PRIVATE_ENDPOINTS": "false",
            "RELAY_EGRESS_ALLOW_CIDRS": f"{LOOPBACK}/32",
            "RELAY_ALLOWED_PORTS": str(port),
            "RELAY_REQUIRE_HTTPS": "false",
        }
        allowed = await check_endpoints(database, {"ledger": f"http://{host}:{port}/"}, **settings)
        async with database.connection() as connection:
            await connection.execute("update endpoints set public_only = true")
        (blocked,) = await diagnose_receivers(database, read(settings), "ledger")
    assert (allowed["ledger"].level, blocked.level) == (Level.OK, Level.FAULT)


async def test_allowed_host_is_checked_against_the_running_dispatchers_own_ports(database: Database) -> None:
    async with listening() as (_, port), database.connection() as dispatcher:
        entry = f"{LOOPBACK}:{port}"
        shell = {"RELAY_ALLOW_PRIVATE_ENDPOINTS": "false", "RELAY_EGRESS_ALLOW_HOSTS": entry, "RELAY_BIND": entry}
        stopped = await check_endpoints(database, {"ledger": f"http://{entry}/"}, **shell)
        await save_service_settings(database, "dispatcher", dict.fromkeys(("bind", "metrics_bind"), f"{LOOPBACK}:0"))
        async with dispatcher.transaction():
            await dispatcher.execute("set local application_name = 'relay dispatcher'")
            (running,) = await diagnose_receivers(database, read(shell), "ledger")
    assert (stopped["ledger"].level, running.level) == (Level.FAULT, Level.OK)


async def relay_is_running() -> bool:
    return True


async def test_endpoints_blocked_only_by_default_settings_are_one_warning(database: Database) -> None:
    await check_endpoints(database, {"one": f"http://{LOOPBACK}:9/", "two": f"http://{LOOPBACK}:9/b"})
    (found,) = await diagnose_receivers(database, read({}), None, relay_is_running)
    assert (found.check, found.level) == ("egress", Level.WARNING)
    assert numbers(found.text) == [2]
    assert "RELAY_ALLOW_PRIVATE_ENDPOINTS" in found.text


@pytest.mark.parametrize("settings", [{"RELAY_ALLOW_PRIVATE_ENDPOINTS": "false"}, {"RELAY_ALLOWED_PORTS": "443"}])
async def test_explicit_egress_policy_reports_each_blocked_endpoint(
    database: Database, settings: dict[str, str]
) -> None:
    await check_endpoints(database, {"one": f"http://{LOOPBACK}:9/"})
    (found,) = await diagnose_receivers(database, read(settings), None, relay_is_running)
    assert (found.check, found.level) == ("endpoint one", Level.FAULT)


async def test_only_recipient_that_is_refused_is_reported(database: Database) -> None:
    async with database.connection() as connection:
        await connection.execute("update tenants set notification_emails = '{ops@example.com}'")
        await NoticeSetup(database).request_test("acct_default")
        await connection.execute("update email_recipients set last_error = '550 No such user'")
    (found,) = [each for each in await local_doctor(database) if each.check == "notices"]
    assert found.level is Level.WARNING
    assert "`relay notices test" in found.text


async def test_disabled_endpoints_and_open_breakers_are_reported(database: Database) -> None:
    await check_endpoints(database, {"gone": CLOSED_PORT, "mute": CLOSED_PORT})
    assert {each.check for each in await local_doctor(database) if each.level is not Level.OK} == {"notices"}
    async with database.connection() as connection:
        await connection.execute("update endpoints set status = 'disabled', status_cause = 'gone' where name = 'gone'")
        await connection.execute(
            "update endpoint_state s set breaker = 'open', trips = 1, cooldown_until = now() from endpoints e"
            " where e.id = s.endpoint_id and e.name = 'mute'"
        )
    found = {each.check: each for each in await local_doctor(database)}
    disabled, breakers = found["endpoint gone"], found["breakers"]
    assert (disabled.check, disabled.level) == ("endpoint gone", Level.WARNING)
    assert re.search(r"`relay recover --endpoint ep_\w+ --tenant acct_default`", disabled.text)
    assert (breakers.check, "mute" in breakers.text) == ("breakers", True)


async def test_check_can_target_one_endpoint_and_rejects_unknown_name(database: Database) -> None:
    await check_endpoints(database, {"one": CLOSED_PORT, "two": CLOSED_PORT})
    found = await diagnose_receivers(database, read(PRIVATE), "two")
    assert [each.check for each in found] == ["endpoint two"]
    (missing,) = await diagnose_receivers(database, read(PRIVATE), "three")
    assert (missing.level, "three" in missing.text) == (Level.FAULT, True)


async def test_silent_endpoint_probe_times_out(database: Database) -> None:
    async with listening() as (_, port):
        found = await check_endpoints(database, {"silent": f"https://{LOOPBACK}:{port}/"}, timeout=0.2)
    assert (found["silent"].level, numbers(found["silent"].text)) == (Level.FAULT, [port, 0.2])


async def test_overdue_partitions_are_reported(database: Database) -> None:
    """An expired partition is reported only after a grace period of one day."""
    today = datetime.now(UTC).date()
    await create_partition(database, "delivery_attempts", today - timedelta(days=31))
    await create_partition(database, "journal", today - timedelta(days=31))
    assert await diagnose_backlog(database, DEFAULT_RETENTION) == ()
    await create_partition(database, "delivery_attempts", today - timedelta(days=33))
    await create_partition(database, "journal", today - timedelta(days=33))
    (behind,) = await diagnose_backlog(database, DEFAULT_RETENTION)
    assert (behind.check, behind.level) == ("retention", Level.WARNING)
    assert numbers(behind.text) == [1, 1]
    retention = Retention(database)
    await retention.drop_day_of_attempts(30)
    for day in await retention.days_to_prune(30):
        await prune_day(retention, day, 30)
    assert await diagnose_backlog(database, DEFAULT_RETENTION) == ()


async def test_write_access_for_other_roles_is_a_warning(database_dsn):
    connection = await asyncpg.connect(database_dsn)
    try:
        await connection.execute("grant select on keys to pg_monitor")
        assert "privileges" not in await run_doctor(database_dsn)
        await connection.execute("grant update (name) on keys to pg_monitor")
        assert (await run_doctor(database_dsn))["privileges"].level is Level.WARNING
        await connection.execute("revoke all on keys from pg_monitor; grant select on keys to public")
        assert "PUBLIC" in (await run_doctor(database_dsn))["privileges"].text
    finally:
        await connection.execute("revoke all on keys from public, pg_monitor")
        await connection.close()
