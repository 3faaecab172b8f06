"""Fixtures for system tests, which run real Relay processes against a migrated database.

As in production, an unprivileged role owns the database, and `relay migrate` creates the schema.
"""

import asyncio
import json
import os
from collections.abc import Generator, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from urllib.parse import urlsplit, urlunsplit
from uuid import UUID

import pytest

from relay.embedded.server import EmbeddedServer
from tests.support.consistency import assert_consistent
from tests.support.database import Server
from tests.support.github_payloads import Payload, read_payloads
from tests.support.installation import Installation, Service, api, eventually
from tests.support.servers.cluster import Cluster
from tests.support.servers.postgres import throwaway_server
from tests.support.servers.prometheus_programs import PrometheusPrograms, find_prometheus_programs
from tests.support.servers.receiver import Receiver
from tests.support.servers.stream_server import StreamServer, valkey
from tests.support.vendors import VendorReceivers

ROLE = "relay_system_tests"
PASSWORD = "not-a-secret"
_database_counter = count(1)
_templates: dict[Server, str] = {}
_failed = pytest.StashKey[bool]()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Record a test's failure, so that fixtures can check it during teardown."""
    report = yield
    if report.failed:
        for node in item.listchain():
            node.stash[_failed] = True
    return report


def owner_dsn(server: Server, database: str) -> str:
    """Return a database's DSN for the unprivileged role."""
    parts = urlsplit(server.dsn(database))
    host = parts.netloc.rpartition("@")[2]
    return urlunsplit(parts._replace(netloc=f"{ROLE}:{PASSWORD}@{host}"))


@pytest.fixture(scope="session")
def template_database(database_server: Server, tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The name of a template database that `relay migrate` has migrated.

    Each package that imports this fixture gets its own instance, so later instances reuse the first one's template.
    """
    if database_server in _templates:
        yield _templates[database_server]
        return
    template = f"relay_system_{os.getpid()}_{next(_database_counter)}"

    async def create() -> None:
        await database_server.run(
            f"do $$ begin create role {ROLE} login password '{PASSWORD}';"
            " exception when duplicate_object then null; end $$"
        )
        await database_server.run(f"create database {template} owner {ROLE}")

    asyncio.run(create())
    migration = Installation(tmp_path_factory.mktemp("migration"), owner_dsn(database_server, template))
    result = migration.run("migrate")
    assert result.returncode == 0, result.stderr
    _templates[database_server] = template
    yield template
    asyncio.run(database_server.drop(template))


@contextmanager
def fresh_database(server: Server, template: str) -> Iterator[str]:
    """Yield the owner's DSN for a fresh, migrated database, and drop the database on exit."""
    name = f"{template}_{next(_database_counter)}"
    asyncio.run(server.clone(template, name, ROLE))
    try:
        yield owner_dsn(server, name)
    finally:
        asyncio.run(server.drop(name))


@pytest.fixture
def database_owner_dsn(database_server: Server, template_database: str) -> Iterator[str]:
    """The owner's DSN for a fresh, migrated database."""
    with fresh_database(database_server, template_database) as dsn:
        yield dsn


LONG_TIMEOUTS = {"RELAY_READ_TIMEOUT_SECS": "30", "RELAY_TOTAL_TIMEOUT_SECS": "30", "RELAY_LEASE_SECS": "40"}
"""The single-threaded receiver is slow under hundreds of deliveries, which must not cause timeouts."""


@pytest.fixture
def installation(database_owner_dsn: str, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Installation]:
    """An installation with no running services."""
    yield from managed(Installation(tmp_path, database_owner_dsn), request)


@pytest.fixture
def long_timeouts(installation: Installation) -> Installation:
    """`installation` with long timeouts, for tests that count requests and so must avoid spurious retries."""
    installation.environment |= LONG_TIMEOUTS
    return installation


@pytest.fixture
def server() -> Iterator[EmbeddedServer]:
    """A dedicated PostgreSQL server with production durability settings."""
    with throwaway_server({}) as running:
        yield running


@pytest.fixture
def dedicated_installation(
    server: EmbeddedServer, tmp_path: Path, request: pytest.FixtureRequest
) -> Iterator[Installation]:
    """An installation on the dedicated server."""
    yield from managed(Installation(tmp_path, server.dsn), request)


@pytest.fixture
def embedded_installation(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Installation]:
    """An installation that uses the embedded database of `relay up`."""
    yield from managed(Installation(tmp_path, None), request)


def managed(installation: Installation, request: pytest.FixtureRequest) -> Iterator[Installation]:
    """Yield an installation, and then close it and verify its database.

    If the test failed, print the processes' log tails instead of verifying.
    """
    try:
        yield installation
    finally:
        try:
            installation.close()
        finally:
            if request.node.stash.get(_failed, False):
                print(installation.log_tails())  # noqa: T201 - pytest shows it with the failure
    if installation.dsn is not None and not request.node.stash.get(_failed, False):
        asyncio.run(assert_consistent(installation.dsn))


QUORUM = {"RELAY_JOURNAL_QUORUM": "2"}
"""Settings under which a 202 requires two of the three servers."""


@pytest.fixture
def cluster_installation(
    cluster: Cluster, cluster_database: str, tmp_path: Path, request: pytest.FixtureRequest
) -> Iterator[Installation]:
    """An installation on the three-server cluster, with no running services."""
    for installation in managed(Installation(tmp_path, cluster.dsn(cluster_database), QUORUM), request):
        try:
            yield installation
        finally:
            cluster.thaw()


@pytest.fixture(scope="session")
def programs() -> PrometheusPrograms:
    return find_prometheus_programs()


@pytest.fixture
def receiver() -> Iterator[Receiver]:
    """The testkit receiver."""
    with Receiver() as running:
        yield running


TRANSPORTS = ("polling", "broker")
"""How dispatchers find due deliveries."""


@pytest.fixture(scope="module", params=TRANSPORTS)
def transport(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mapping[str, str]]:
    """Settings for each transport. A test that uses this fixture runs once for each."""
    if request.param == "polling":
        yield {}
        return
    with StreamServer(valkey(), tmp_path_factory.mktemp("broker")) as broker:
        # Announce a killed process's deliveries again quickly.
        yield {"RELAY_BROKER_URL": broker.url, "RELAY_BROKER_SWEEP_SECS": "2"}


SHARED_SETTINGS = LONG_TIMEOUTS | {
    "RELAY_LOG_LEVEL": "debug",
    "RELAY_BREAKER_COOLDOWN_SECS": "0.1",
    "RELAY_BREAKER_MAX_COOLDOWN_SECS": "0.3",
}

# Receipt ids are UUIDv7, so they sort by time. These CTEs shadow the tables of the same names.
_OWN_ROWS = """
    with receipts as (select * from receipts where id > '{after}'),
         journal as (select * from journal where receipt_id > '{after}'),
         deliveries as (select * from deliveries where receipt_id > '{after}'),
         all_attempts as (select * from all_attempts where delivery_id in (select id from deliveries))
"""


class SharedRelay:
    """One test's view of a Relay that many tests share.

    The test starts with no endpoints, and `fetch`, `value` and `wait_until_delivered` see only the events that it
    posted. Metrics, logs and API listings include earlier tests. Do not create API keys or stop shared processes.
    """

    def __init__(self, installation: Installation, after: UUID):
        self.installation = installation
        self.gateways = [service for service in installation.services if service.name.startswith("gateway")]
        self.gateway = self.gateways[0]
        self._own_rows = _OWN_ROWS.format(after=after)

    async def fetch(self, sql, *arguments):
        return await self.installation.fetch(f"{self._own_rows} {sql}", *arguments)

    async def value(self, sql, *arguments):
        return (await self.fetch(sql, *arguments))[0][0]

    async def wait_until_delivered(self, receipts, timeout):
        """Wait until the test has exactly this many receipts, all closed as delivered."""

        async def closed():
            (counts,) = await self.fetch("select count(*), count(*) filter (where outcome = 'delivered') from receipts")
            return tuple(counts) == (receipts, receipts)

        await eventually(closed, timeout, f"{receipts} receipts closed as delivered")


@contextmanager
def borrowed(installation: Installation) -> Iterator[SharedRelay]:
    """Lend a shared installation to one test. Afterward, remove the test's endpoints and stop its processes."""
    newest = asyncio.run(installation.fetch("select id from receipts order by id desc limit 1"))
    running = SharedRelay(installation, newest[0]["id"] if newest else UUID(int=0))
    environment, shared = dict(installation.environment), len(installation.services)
    try:
        yield running
    finally:
        installation.environment = environment
        statuses = [service.stop() for service in installation.services[shared:] if service.is_running()]
        with api(running.gateway) as client:
            while endpoints := client.get("/v1/endpoints", params={"limit": 100}).json()["data"]:
                for endpoint in endpoints:
                    client.delete(f"/v1/endpoints/{endpoint['id']}").raise_for_status()
        assert not any(statuses), installation.log_tails()


def shared_installation(request: pytest.FixtureRequest, settings: Mapping[str, str]) -> Iterator[Installation]:
    """Yield an installation with its own database, for a fixture of module or package scope."""
    server, template = request.getfixturevalue("database_server"), request.getfixturevalue("template_database")
    directory = request.getfixturevalue("tmp_path_factory").mktemp("shared")
    with fresh_database(server, template) as dsn:
        yield from managed(Installation(directory, dsn, settings), request)


@pytest.fixture(scope="package")
def chat_platform() -> Iterator[Receiver]:
    """The receiver that stands in for the chat platforms in `running`."""
    with Receiver() as platform:
        yield platform


@pytest.fixture(scope="package")
def shared_relay(chat_platform: Receiver, request: pytest.FixtureRequest) -> Iterator[Installation]:
    chats = {
        "RELAY_TELEGRAM_URL": chat_platform.url(""),
        "RELAY_DISCORD_URL": chat_platform.url("/api"),
        "RELAY_SLACK_URL": chat_platform.url(""),
    }
    for installation in shared_installation(request, SHARED_SETTINGS | chats):
        gateway, dispatcher = installation.gateway(), installation.dispatcher()
        installation.environment["RELAY_URL"] = gateway.url
        assert dispatcher.started
        yield installation


@pytest.fixture
def running(shared_relay: Installation) -> Iterator[SharedRelay]:
    """A shared gateway and dispatcher."""
    with borrowed(shared_relay) as view:
        yield view


@pytest.fixture(scope="package")
def shared_gateways(request: pytest.FixtureRequest) -> Iterator[Installation]:
    for installation in shared_installation(request, LONG_TIMEOUTS):
        first, second = installation.gateway(), installation.gateway(console="false")
        installation.environment["RELAY_URL"] = first.url
        assert second.started
        yield installation


@pytest.fixture
def gateways_only(shared_gateways: Installation) -> Iterator[SharedRelay]:
    """Two shared gateways, the second without the console. A test may start dispatchers with its own settings."""
    with borrowed(shared_gateways) as view:
        yield view


@dataclass(frozen=True, slots=True)
class Production:
    """A gateway with two workers, the default egress policy and an admin key. No dispatcher runs."""

    installation: Installation
    gateway: Service
    admin_key: str


@pytest.fixture(scope="package")
def production(request: pytest.FixtureRequest) -> Iterator[Production]:
    for installation in shared_installation(request, {"RELAY_ALLOW_PRIVATE_ENDPOINTS": "false"}):
        gateway = installation.gateway(workers="2")
        assert gateway.started
        created = installation.run("keys", "create", "admin", "--local", "--json")
        yield Production(installation, gateway, json.loads(created.stdout)["secret"])


@pytest.fixture(scope="package")
def vendors(tmp_path_factory: pytest.TempPathFactory) -> Iterator[VendorReceivers]:
    """Receivers that verify signatures with the vendors' own libraries."""
    with ExitStack() as stack:
        yield VendorReceivers(stack, tmp_path_factory.mktemp("vendors"))


@pytest.fixture(params=[pytest.param(30, id="sample"), pytest.param(1, id="all", marks=pytest.mark.slow)])
def payloads(request: pytest.FixtureRequest) -> list[Payload]:
    """Real GitHub payloads: every 30th, or all of them."""
    found = read_payloads()
    assert len(found) > 300
    return found[:: request.param]
