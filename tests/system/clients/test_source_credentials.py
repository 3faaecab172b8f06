"""Every publisher signs and presents a client certificate, to a gateway whose own certificate has a private CA."""

import asyncio
import json
import re
import shutil
import ssl
import subprocess
import sys
import time
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace

import httpx
import psycopg
import pytest
from cryptography import x509

from relay.api_client import source_auth
from relay.portability.tls import client_context
from relay_client import AsyncRelay, AuthenticationError, Event, Relay, _operations, outbox
from tests.cli.conftest import Shell
from tests.support.certificates import FOR_SERVERS, ClientCA, issue
from tests.support.doc_blocks import block
from tests.support.forwarding import SqsQueue, item, payloads, stop
from tests.support.installation import LOOPBACK, START_SECONDS, Installation, eventually
from tests.support.outbox import count_rows, sql_enqueue
from tests.support.releases import PREVIOUS, ROOT, ReleasedCode
from tests.support.tools import node
from tests.support.typescript import new_application, run

GUIDE = "docs/guides/authentication.md"

# The tests do not install undici, so they use the copy inside Node.js.
NODES_UNDICI = 'new Request("data:,"); exports.Agent = globalThis[Symbol.for("undici.globalDispatcher.2")].constructor;'


@dataclass
class Billing:
    """A source with `mtls` and `hmac`. The installation's commands have the guide's variables, and no API key."""

    installation: Installation
    variables: dict[str, str]
    tls: ssl.SSLContext
    clients: ClientCA

    def client(self, kind, http, **options):
        options = {"source": "billing", "signing_secret": self.variables["RELAY_SOURCE_SECRET"], **options}
        return kind(self.variables["RELAY_URL"], http_client=http, **options)

    def run_python(self, *arguments, **variables):
        environment = self.variables | {"PYTHONPATH": str(ROOT / "clients/python/src")} | variables
        command, directory = [sys.executable, *arguments], self.installation.directory
        return subprocess.run(
            command, env=environment, cwd=directory, capture_output=True, text=True, timeout=120, check=False
        )

    async def stored(self):
        return await self.installation.value("select count(*) from journal where source = 'billing'")


def start(installation, key):
    directory = installation.directory
    server, clients = issue(directory, LOOPBACK), ClientCA(directory)
    certificate = clients.issue("billing.example.com")
    files = {"ca.pem": server.ca_file, "billing.pem": certificate.certificate, "billing.key": certificate.key}
    for name, path in files.items():
        shutil.copy(path, directory / name)
    gateway = installation.gateway(
        tls_cert=str(server.certificate), tls_key=str(server.key), tls_client_ca=str(clients.path)
    )
    source = {"name": "billing", "auth": ["mtls", "hmac"], "certificate_subject": "billing.example.com"}
    with httpx.Client(verify=client_context(cafile=server.ca_file), trust_env=False) as http:
        secret = Relay(gateway.url, key, http_client=http).sources.create(**source)["secret"]
    variables = dict(line.split("=") for line in block(GUIDE, "RELAY_SOURCE=billing").text.split())
    variables |= {"RELAY_URL": gateway.url, "RELAY_SOURCE_SECRET": secret}
    return Billing(installation, variables, certificate.context(server.ca_file), clients)


@pytest.fixture
def billing(installation):
    started = start(installation, installation.create_key())
    installation.environment |= started.variables
    return started


@pytest.fixture
def frozen_clock(monkeypatch):
    """Give one timestamp to every signature that this process makes."""
    now = time.time()
    for module in (_operations, source_auth):
        monkeypatch.setattr(module, "time", SimpleNamespace(time=lambda: now))


@pytest.fixture
def application_db(installation):
    with psycopg.connect(installation.dsn, autocommit=True) as connection:
        outbox.create_table(connection)
        yield connection


async def test_python_publishes_equal_bodies_in_one_second_and_each_key_once(billing, frozen_clock):
    with httpx.Client(verify=billing.tls, trust_env=False) as http:
        async with httpx.AsyncClient(verify=billing.tls, trust_env=False) as async_http:
            relay = billing.client(Relay, http, max_retries=0)
            async_relay = billing.client(AsyncRelay, async_http, max_retries=0)
            for key in ("a", '"quoted', "a"):
                relay.send("invoice.paid", {}, idempotency_key=key)
                relay.send("invoice.paid", b"\xff", content_type="image/png", idempotency_key=f"{key}-png")
                await async_relay.send("invoice.paid", {}, idempotency_key=f"{key}-async")
                await async_relay.send_batch([Event("invoice.paid", {}, idempotency_key=f"{key}-batch")])

    assert await billing.stored() == 8


async def test_a_retry_after_a_lost_response_gets_the_first_receipt(billing, frozen_clock):
    receipts = []

    def lose_the_first(response):
        receipts.append(json.loads(response.read())["receipt_id"])
        if len(receipts) == 1:
            raise httpx.ReadError("The connection was reset.")

    with httpx.Client(verify=billing.tls, trust_env=False, event_hooks={"response": [lose_the_first]}) as http:
        accepted = billing.client(Relay, http).send("invoice.paid", {})

    assert (receipts, await billing.stored()) == ([accepted.receipt_id] * 2, 1)


def test_a_wrong_secret_is_not_retried(billing):
    requests = []
    with (
        httpx.Client(verify=billing.tls, trust_env=False, event_hooks={"request": [requests.append]}) as http,
        pytest.raises(AuthenticationError) as raised,
    ):
        billing.client(Relay, http, signing_secret="whsec_wrong").send("invoice.paid", {})

    assert (raised.value.code, len(requests)) == ("signature_invalid", 1)


async def test_the_previous_release_accepts_signed_equal_bodies(installation, tmp_path_factory, frozen_clock):
    key = installation.create_key()
    with ReleasedCode(PREVIOUS, tmp_path_factory.mktemp("released")).running_in(installation):
        billing = start(installation, key)

    with httpx.Client(verify=billing.tls, trust_env=False) as http:
        relay = billing.client(Relay, http)
        assert relay.send("a", {}, idempotency_key="a") == relay.send("a", {}, idempotency_key="a")
        relay.send("a", {}, idempotency_key="b")

    assert await billing.stored() == 2


async def test_typescript_follows_the_guide_and_publishes_equal_bodies(billing, tmp_path_factory):
    application = new_application(tmp_path_factory)
    (application / "node_modules/undici").mkdir()
    (application / "node_modules/undici/index.js").write_text(NODES_UNDICI)
    equal_bodies = (Path(__file__).with_name("typescript") / "equal-bodies.mjs").read_text()
    (application / "billing.mjs").write_text(f"{block(GUIDE, 'const dispatcher').text}\n{equal_bodies}")

    printed = run(billing.installation.directory, node(), application / "billing.mjs", **billing.variables)

    assert (printed[:4], await billing.stored()) == ("rcp_", 1 + 6)


async def test_relay_send_publishes_equal_bodies_in_one_second(billing, frozen_clock, monkeypatch):
    directory = billing.installation.directory
    monkeypatch.chdir(directory)
    (directory / "page.txt").write_text("text")
    (directory / "events.json").write_text('[{"type": "a", "payload": 1}]')
    shell = Shell(**billing.variables, HOME=str(directory))

    for command in ("a", "a page.txt --content-type text/plain", "--batch events.json", "a --key once") * 2:
        shell.run_json("send", *command.split())

    assert await billing.stored() == 7


@pytest.mark.parametrize(
    ("change", "named"),
    [
        ({"RELAY_SOURCE_SECRET": ""}, "RELAY_SOURCE_SECRET"),
        ({"RELAY_CLIENT_CERT": ""}, "RELAY_CLIENT_CERT"),
        ({"RELAY_CLIENT_KEY": "missing.key"}, "RELAY_CLIENT_KEY"),
        ({"RELAY_CLIENT_KEY": "server.key"}, "RELAY_CLIENT_KEY"),
        ({"RELAY_URL": f"http://{LOOPBACK}:1"}, "https://"),
    ],
    ids=["no secret", "no certificate", "missing key", "another key", "no TLS"],
)
def test_commands_name_a_wrong_setting(billing, change, named):
    billing.installation.environment |= change
    forward = ("-m", "relay_client", "forward", "--once", "--database-url", billing.installation.dsn)

    for result in (billing.installation.run("send", "a"), billing.run_python(*forward, **change)):
        assert result.returncode != 0
        assert named in result.stderr
        assert "Traceback" not in result.stderr


def test_commands_say_that_the_certificate_has_expired(billing, application_db):
    expired = ClientCA(billing.installation.directory, "old").issue(
        "billing.example.com", begins=-timedelta(days=9), ends=-timedelta(days=2)
    )
    change = {"RELAY_CLIENT_CERT": str(expired.certificate), "RELAY_CLIENT_KEY": str(expired.key)}
    billing.installation.environment |= change
    sql_enqueue(application_db, type="a", payload="1")
    forward = ("-m", "relay_client", "forward", "--once", "--database-url", billing.installation.dsn)
    day = x509.load_der_x509_certificate(expired.der).not_valid_after_utc.date()

    for result in (billing.installation.run("send", "a"), billing.run_python(*forward, **change)):
        assert result.returncode != 0
        assert f"expired at {day}" in result.stderr
        assert "relay up" not in result.stderr


def test_commands_point_to_the_gateways_log_for_a_server_certificate(billing, application_db):
    wrong = billing.clients.issue("billing.example.com", usages=FOR_SERVERS)
    change = {"RELAY_CLIENT_CERT": str(wrong.certificate), "RELAY_CLIENT_KEY": str(wrong.key)}
    billing.installation.environment |= change
    sql_enqueue(application_db, type="a", payload="1")
    forward = ("-m", "relay_client", "forward", "--once", "--database-url", billing.installation.dsn)

    for result in (billing.installation.run("send", "a"), billing.run_python(*forward, **change)):
        assert result.returncode != 0
        assert "client_certificate_rejected" in result.stderr
        assert "relay up" not in result.stderr


@pytest.mark.parametrize("command", [("relay", "forward"), ("relay_client", "forward", "--database-url")], ids=" ".join)
async def test_a_running_forwarder_follows_its_certificates_files(billing, application_db, command):
    """It starts with an expired pair, and gets half of a renewal, a pair with a wrong name, and then the right one."""
    directory, log = billing.installation.directory, billing.installation.directory / "forwarder.log"
    expired = billing.clients.issue("billing.example.com", begins=-timedelta(days=9), ends=-timedelta(days=2))
    misnamed, renewed = billing.clients.issue("stranger.example.com"), billing.clients.issue("billing.example.com")

    def install(*files):
        for file in files:
            file.replace(directory / f"billing{file.suffix}")

    async def logged(pattern):
        await eventually(lambda: asyncio.to_thread(lambda: re.search(pattern, log.read_text())), START_SECONDS, pattern)

    install(expired.certificate, expired.key)
    sql_enqueue(application_db, type="a", payload="1")
    environment = billing.variables | {"PYTHONPATH": str(ROOT / "clients/python/src"), "HOME": str(directory)}
    with log.open("wb") as output:
        forwarder = await asyncio.create_subprocess_exec(
            sys.executable, "-m", *command, billing.installation.dsn, env=environment, cwd=directory, stderr=output
        )
    try:
        await logged("No response from Relay.*expired at")
        install(misnamed.certificate)
        await logged("(?s)Cannot load.*expired at|expired at[^\n]*Cannot load")  # The old pair is still in use.
        install(misnamed.key)
        await logged("stranger.example.com")  # This 401 leaves a connection open, with the wrong certificate.
        install(renewed.certificate, renewed.key)
        assert await payloads(billing.installation, 1) == [b"1"]
    finally:
        forwarder.kill()
        await forwarder.wait()


async def test_both_outbox_forwarders(billing, application_db):
    dsn = billing.installation.dsn
    sql_enqueue(application_db, type="a", payload="1")
    result = billing.run_python("-m", "relay_client", "forward", "--once", "--database-url", dsn)
    assert (result.returncode, await billing.stored()) == (0, 1), result.stderr

    sql_enqueue(application_db, type="a", payload="1")
    forwarder = billing.installation.forward(dsn)
    await payloads(billing.installation, 2)
    stop(forwarder)
    assert (await billing.stored(), count_rows(application_db)) == (2, 0)


async def test_relay_forward_from_a_queue(billing, moto):
    queue = SqsQueue(moto)
    queue.send([("order-1", item(1))] * 2)
    billing.installation.environment |= queue.environment

    forwarder = billing.installation.forward(queue.url)

    assert await payloads(billing.installation, 2) == [b"1", b"1"]
    stop(forwarder)
    assert (await billing.stored(), queue.backlog()) == (2, 0)
