"""The previous release keeps working during an upgrade, and an older one must stop (`docs/operations/upgrading.md`)."""

import json
import re
import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager, contextmanager, nullcontext

import asyncpg
import pytest

from relay.store.db.database import Database
from relay.store.db.migrate import migrate, migrations
from tests.cli.conftest import Shell, only_line
from tests.extras.svix.api.harness import Server
from tests.released.database.vendors import ingest_path, sign
from tests.store.db.migrating import migrate_until
from tests.support.gates import gate
from tests.support.installation import add_endpoint, api, eventually, kill
from tests.support.releases import PREVIOUS, RELEASES, ROOT, THIS_RELEASE, ReleasedCode
from tests.support.servers.pgbouncer import PgBouncer
from tests.support.servers.scripted_server import OK, ScriptedServer, responding
from tests.system.deployment import upgrading
from tests.system.deployment.upgrading import (
    TIMEOUT_SECONDS,
    from_release,
    publish,
    retry_503,
    stop_and_migrate,
    stop_services,
    wait_for_open_receipts,
)

pytestmark = pytest.mark.requires_tool("git")
old, installation = upgrading.old, upgrading.installation

PRODUCERS, PAUSE_SECONDS = 2, 0.05

METHODS = ("GET", "POST", "PUT", "PATCH", "DELETE")
EXEMPT_ROUTES = re.compile(r"GET /(healthz|metrics|console(/(static|oidc)/.*)?|api/v1/(openapi.json|health(/ping)?))")
"""The routes that need no database, and Svix's health check, which reports a failure with 500 as Svix does."""

# A migration records itself, and a changed object gets a new row version.
CATALOG = """
select 'migration', number::text from schema_migrations
union all select proname, xmin::text from pg_proc where pronamespace = 'public'::regnamespace
union all select stxname, xmin::text from pg_statistic_ext
order by 1, 2
"""
DISCONNECT = """
select pg_terminate_backend(pid, 30000) from pg_stat_activity
where datname = current_database() and pid <> pg_backend_pid() and backend_type = 'client backend'
"""


def receipt_path(response):
    return f"/v1/receipts/{response.json()['receipt_id']}"


@contextmanager
def traffic(gateway, statuses):
    """Keep posting events and reading their receipts during the block."""
    stopped = threading.Event()

    def produce():
        with api(gateway) as client:
            while not stopped.wait(PAUSE_SECONDS):
                if (response := publish(client, statuses)).status_code == 202:
                    assert client.get(receipt_path(response)).status_code in (200, 503)
                assert client.get("/v1/dead-letters").status_code in (200, 503)

    with ThreadPoolExecutor(PRODUCERS) as pool:
        producers = [pool.submit(produce) for _ in range(PRODUCERS)]
        try:
            yield
        finally:
            stopped.set()
    for producer in producers:
        producer.result()


async def migrate_step_by_step(installation, gateway, statuses):
    """Migrate, and require the old processes to accept, deliver and record an event between all steps."""

    def deliver_one():
        deadline = time.monotonic() + TIMEOUT_SECONDS
        with api(gateway) as client:
            response = retry_503(lambda: publish(client, statuses))
            while retry_503(lambda: client.get(receipt_path(response))).json()["outcome"] != "delivered":
                assert time.monotonic() < deadline, steps

    def report(message):
        if message.startswith("applying"):
            steps.append(message)
            deliver_one()

    steps = []
    database = await Database.connect(installation.dsn, name="relay migrate", size=1, timeout=4 * TIMEOUT_SECONDS)
    try:
        await migrate(database, report)
    finally:
        await database.close()
    assert steps
    deliver_one()
    converted = installation.run("migrate", timeout=TIMEOUT_SECONDS)  # Only the command converts the endpoints.
    assert converted.returncode == 0, converted.stderr
    deliver_one()


@pytest.mark.slow
async def test_rolling_upgrade_under_traffic_fails_no_request_and_loses_no_event(old, installation, receiver):
    old_gateway, old_dispatcher = installation.services
    add_endpoint(old_gateway, receiver.url())
    statuses = {}
    with traffic(old_gateway, statuses):
        await migrate_step_by_step(installation, old_gateway, statuses)
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    assert gateway.started
    assert dispatcher.started
    assert await installation.value("select oldest_running_schema()") == old.release.schema
    with traffic(gateway, statuses):
        with traffic(old_gateway, statuses):
            assert old_dispatcher.stop() == 0
        assert old_gateway.stop() == 0
    await wait_for_open_receipts(installation)

    assert set(statuses.values()) <= {202, 503}
    assert {body for body, status in statuses.items() if status == 202} <= set(receiver.bodies())
    assert "loop_crashed" not in old_dispatcher.log.read_text()


@pytest.fixture
def shell(old, installation):
    """This version's commands, connected to the old gateway."""
    gateway, _ = installation.services
    with old.running_in(installation):
        return Shell(RELAY_URL=gateway.url, RELAY_API_KEY=installation.create_key())


async def test_only_publishing_and_the_doctor_work_before_the_gateway_is_upgraded(shell, installation, receiver):
    endpoints = await installation.value("select count(*) from endpoints")

    for command in (f"endpoints create {receiver.url()} --name orders", "endpoints list", "keys list"):
        refused = shell.run(*command.split())
        assert (refused.returncode, refused.stdout) == (1, b"")
        assert ".".join(THIS_RELEASE.split(".")[:2]) in only_line(refused.stderr)

    assert await installation.value("select count(*) from endpoints") == endpoints
    assert shell.run_json("send", "order.paid")["receipt_id"]
    report = shell.run_json("doctor")
    levels = {check["check"]: check["level"] for check in report["checks"]}
    assert (levels["version"], levels["endpoints"]) == ("warning", "ok")
    with_database = json.loads(installation.run("doctor", "--json").stdout)["checks"]
    assert [check["level"] for check in with_database if check["check"] == "schema"] == ["warning"]


@pytest.mark.slow
async def test_rollback_delivers_the_backlog_of_this_version_and_can_go_forward(old, installation, receiver):
    old_gateway, old_dispatcher = installation.services
    assert (old_gateway.stop(), old_dispatcher.stop()) == (0, 0)
    assert installation.run("migrate").returncode == 0
    gateway, statuses = installation.gateway(), {}
    add_endpoint(gateway, receiver.url())
    with api(gateway) as client:
        publish(client, statuses).raise_for_status()
    assert gateway.stop() == 0

    with old.running_in(installation):
        assert json.loads(installation.run("migrate", "--json").stdout) == {"applied": []}
    old_gateway.start()
    old_dispatcher.start()
    with api(old_gateway) as client:
        publish(client, statuses).raise_for_status()
        await wait_for_open_receipts(installation)
        assert await installation.value("select oldest_running_schema()") == old.release.schema
        assert old_dispatcher.stop() == 0
        publish(client, statuses).raise_for_status()
    assert old_gateway.stop() == 0
    assert "loop_crashed" not in old_gateway.log.read_text() + old_dispatcher.log.read_text()

    assert json.loads(installation.run("migrate", "--json").stdout) == {"applied": []}
    installation.dispatcher()
    await wait_for_open_receipts(installation)
    assert set(receiver.bodies()) == set(statuses)


@pytest.mark.slow
async def test_plan_from_before_the_migration_does_not_skip_the_fence(old, installation):
    assert [service.stop() for service in installation.services] == [0, 0]
    settings = {"application_name": "relay gateway api", "relay.schema": str(old.release.schema)}
    connection = await asyncpg.connect(installation.dsn, server_settings=settings)
    try:
        planned = await connection.prepare("select count(*) from subject_key")
        await planned.fetchval()
        assert installation.run("migrate").returncode == 0
        await installation.fetch("select require_release($1, 'a feature')", THIS_RELEASE)
        with pytest.raises(asyncpg.ObjectNotInPrerequisiteStateError):
            await planned.fetchval()
    finally:
        await connection.close()


async def test_every_released_statement_is_valid_on_the_new_schema(old, database):
    statements, errors = old.statements(), {}
    async with database.connection() as connection:
        for name, text in statements.items():
            try:
                await connection.prepare(text)
            except asyncpg.PostgresError as error:
                errors[name] = str(error)
    assert len(statements) > 100
    assert errors == {}


async def test_fence_covers_every_table_that_a_release_queries(old, database, database_dsn):
    words = set(re.findall(r"\w+\b(?!'::regclass)", " ".join(old.statements().values())))
    async with database.connection() as connection:
        await connection.execute("update upgrade_fence set oldest_schema = $1", old.release.schema + 1)
        tables = {row["name"] for row in await connection.fetch("select name from table_policies()")} & words
    settings = {"application_name": "relay gateway api", "relay.schema": str(old.release.schema)}
    connection = await asyncpg.connect(database_dsn, server_settings=settings)
    try:
        for table in tables - {"schema_migrations", "schema_backfills"}:  # These say whether a process may start.
            with pytest.raises(asyncpg.ObjectNotInPrerequisiteStateError):
                await connection.execute(f"table {table}")
    finally:
        await connection.close()
    assert len(tables) > 20


@asynccontextmanager
async def disconnected(installation, *services):
    """Freeze the services and end all database sessions. The services reconnect after the block."""
    for service in services:
        kill(service.worker(), signal.SIGSTOP)
    try:
        await installation.fetch(DISCONNECT)
        yield
    finally:
        for service in services:
            kill(service.worker(), signal.SIGCONT)


def released_routes(old, file):
    """Return the methods and paths in one of a release's recordings, whose keys start with the two in either order."""
    # Only the latest release's recordings are in the working tree.
    recording = f"{old.release.commit}:tests/released/{old.release.version}/interface/{file}"
    keys = json.loads(subprocess.check_output(["git", "show", recording], cwd=ROOT, timeout=TIMEOUT_SECONDS))
    pairs = {tuple(sorted(re.split(r"[ :]+", key)[:2], reverse=True)) for key in keys}
    return sorted(pair for pair in pairs if pair[0] in METHODS and pair[-1].startswith("/"))


def unfenced_routes(old, gateway, key, **ids):
    """Call every route of a release's APIs and console. Return the statuses that are not 503."""
    routes = [*released_routes(old, "openapi.json"), *released_routes(old, "console.json")]
    routes += [(method, f"/api/v1{path}") for method, path in released_routes(old, "svix.json")]
    routes = [(method, path) for method, path in routes if not EXEMPT_ROUTES.fullmatch(f"{method} {path}")]
    assert len(routes) > 40
    statuses = {}
    with api(gateway) as client:
        client.headers.update({"Authorization": f"Bearer {key}", "Cookie": "relay_console=token"})
        for method, path in routes:
            event = {"type": "a.b", "eventType": "a.b", "payload": {}}
            body = None if method == "GET" else [{"type": "a.b", "payload": {}}] if path.endswith("/batch") else event
            url = re.sub(r"\{(\w+)[^}]*\}", lambda name: ids.get(name[1], "x"), path)
            statuses[method, path] = client.request(method, url, json=body).status_code
    return {route: status for route, status in statuses.items() if status != 503}


async def wait_until_fenced(gateway, dispatcher=None):
    """Wait until the gateway is not ready, and the dispatcher has logged the reason."""

    async def is_fenced():
        with api(gateway) as client:
            statuses = {client.get(path).status_code for path in ("/readyz", "/readyz?for=intake")}
        return statuses == {503} and (dispatcher is None or "upgrade this process" in dispatcher.log.read_text())

    await eventually(is_fenced, TIMEOUT_SECONDS, "the old processes are fenced")


async def contents(installation):
    """Return the rows of every table."""
    tables = [name for (name,) in await installation.fetch("select name from table_policies()")]
    queries = (f"select '{name}', t::text from {name} t" for name in tables)  # noqa: S608 - Relay's own tables
    return set(map(tuple, await installation.fetch(" union all ".join(queries))))


@pytest.mark.slow
async def test_processes_that_reconnect_after_a_new_feature_neither_read_nor_write(old, installation, receiver):
    old_gateway, old_dispatcher = installation.services
    assert installation.run("migrate").returncode == 0
    gateway = installation.gateway()
    await installation.fetch(gate("endpoints", "r ->> 'public_key' is not null"))
    with Server.connect(installation, gateway) as server:
        organization = server.create_organization()
        organization.api.post("/app", json={"name": "Ada", "uid": "ada"}).raise_for_status()
        portal = server.client(organization.portal_token("ada"), "")

        def add_ed25519_endpoint():
            return organization.native.post("/endpoints", json={"url": receiver.url(), "signature": "ed25519"})

        assert add_ed25519_endpoint().json()["code"] == "upgrade_in_progress"
        async with disconnected(installation, old_gateway, old_dispatcher):
            endpoint = retry_503(add_ed25519_endpoint).json()["id"]
            retry_503(lambda: organization.native.post("/events", json={"type": "order.paid"}))
            assert gateway.stop() == 0
            before = await contents(installation)
        await wait_until_fenced(old_gateway, old_dispatcher)

        assert unfenced_routes(old, old_gateway, organization.key, id=endpoint, app="ada") == {}
        for path in (f"/portal/{organization.id}/", f"/portal/{organization.id}/deliveries", "/v1/endpoints"):
            assert portal.get(old_gateway.url + path).status_code == 503
    assert await contents(installation) == before

    installation.dispatcher()
    await wait_for_open_receipts(installation)
    assert len(receiver.received()) == await installation.value("select attempts from deliveries") == 1
    assert "loop_crashed" not in old_gateway.log.read_text() + old_dispatcher.log.read_text()


@pytest.mark.slow
async def test_new_feature_fences_out_a_gateway_behind_a_pooler(old, installation, pgbouncer_program, tmp_path):
    assert [service.stop() for service in installation.services] == [0, 0]
    with PgBouncer(pgbouncer_program, tmp_path / "pgbouncer", installation.dsn) as pooler:
        with old.running_in(installation):
            old_gateway = installation.gateway(API_POOLER_URL=pooler.dsn)
        assert old_gateway.started
        assert installation.run("migrate").returncode == 0
        key = json.loads(installation.run("keys", "create", "--local", "--json").stdout)["secret"]
        with api(old_gateway) as client:
            retry_503(lambda: client.get("/v1/endpoints", headers={"Authorization": f"Bearer {key}"}))

        # PgBouncer's sessions stay.
        kill(old_gateway.worker(), signal.SIGSTOP)
        await installation.fetch(f"{DISCONNECT} and application_name <> 'relay gateway api'")
        await installation.fetch("select require_release($1, 'a feature')", THIS_RELEASE)
        kill(old_gateway.worker(), signal.SIGCONT)
        await wait_until_fenced(old_gateway)
        assert unfenced_routes(old, old_gateway, key) == {}
        assert old_gateway.stop() == 0


@from_release(RELEASES[-2].version)
async def test_older_release_must_stop_and_cannot_start_again(installation, receiver):
    old_services = list(installation.services)
    add_endpoint(old_services[0], receiver.url())
    before, statuses = await installation.fetch(CATALOG), {}
    for command in ("migrate", "up --single-process", "dispatcher"):
        refused = installation.run(*command.split())
        assert (refused.returncode, f"older than {PREVIOUS.version}" in refused.stderr) == (1, True), refused.stderr
    assert await installation.fetch(CATALOG) == before
    with api(old_services[0]) as client:
        publish(client, statuses).raise_for_status()
        await wait_for_open_receipts(installation)
        assert old_services[1].stop() == 0
        publish(client, statuses).raise_for_status()

    await stop_and_migrate(installation)
    for service in old_services:
        service.start()
    for service in old_services:
        assert service.wait() == 1
        assert "upgrade Relay" in service.log.read_text()
    installation.dispatcher()
    await wait_for_open_receipts(installation)
    assert set(receiver.bodies()) == set(statuses)


@pytest.mark.slow
@from_release(RELEASES[-2].version)
async def test_older_release_upgrades_live_through_the_previous_one(installation, receiver, tmp_path):
    gateway, dispatcher = installation.services
    add_endpoint(gateway, receiver.url())
    statuses = {}
    for release in (ReleasedCode(PREVIOUS, tmp_path / "previous").running_in(installation), nullcontext()):
        with traffic(gateway, statuses), release:
            done = installation.run("migrate", timeout=TIMEOUT_SECONDS)
            assert done.returncode == 0, done.stderr
            replacements = installation.gateway(), installation.dispatcher()
        assert all(service.started for service in replacements)
        assert (gateway.stop(), dispatcher.stop()) == (0, 0)
        gateway, dispatcher = replacements
    await wait_for_open_receipts(installation)
    assert set(statuses.values()) <= {202, 503}
    assert {body for body, status in statuses.items() if status == 202} <= set(receiver.bodies())


@pytest.mark.slow
@from_release(RELEASES[-2].version)
async def test_skipped_release_refuses_to_start_until_the_last_migration(installation, receiver, tmp_path):
    previous, statuses = ReleasedCode(PREVIOUS, tmp_path / "previous"), {}
    add_endpoint(installation.services[0], receiver.url())
    await stop_services(installation)
    for number in range(PREVIOUS.schema, len(migrations())):
        await migrate_until(installation.dsn, number)
        remedy = "run `relay migrate`" if number == PREVIOUS.schema else "upgrade Relay"
        with previous.running_in(installation):
            for command in ("gateway", "dispatcher"):
                refused = installation.run(command)
                assert (refused.returncode, remedy in refused.stderr) == (1, True), refused.stderr

    assert installation.run("migrate").returncode == 0
    with previous.running_in(installation):
        gateway, _ = installation.gateway(), installation.dispatcher()
    with api(gateway) as client:
        publish(client, statuses).raise_for_status()
    await wait_for_open_receipts(installation)
    assert set(receiver.bodies()) == set(statuses)


@pytest.mark.slow
@from_release(RELEASES[-2].version)
async def test_previous_release_that_takes_over_an_interrupted_upgrade_is_upgraded_live(
    installation, receiver, tmp_path
):
    add_endpoint(installation.services[0], receiver.url())
    await stop_services(installation)
    await migrate_until(installation.dsn, PREVIOUS.schema)
    with ReleasedCode(PREVIOUS, tmp_path / "previous").running_in(installation):
        assert installation.run("migrate").returncode == 0
        gateway, _ = installation.gateway(), installation.dispatcher()
    statuses = {}
    await migrate_step_by_step(installation, gateway, statuses)
    assert {body for body, status in statuses.items() if status == 202} <= set(receiver.bodies())


@pytest.mark.slow
@from_release("0.4.0")
async def test_handlers_of_0_4_0_are_linked_and_keep_their_signatures(installation):
    with ScriptedServer(responding(OK)) as server, api(installation.services[0]) as older:
        key = older.post("/v1/keys", json={"name": "admin", "scopes": ["operator"]}).json()["secret"]
        older.headers["Authorization"] = f"Bearer {key}"

        def forward(name):
            fields = {"name": name, "provider": "github", "secret": name, "forward_to": server.url(f"/{name}")}
            return older.post("/v1/sources", json=fields).raise_for_status().json()

        widened, kept = forward("widened"), forward("kept")
        wider = {"filter": {"type": "github.push"}}
        older.patch(f"/v1/endpoints/{widened['endpoint']['id']}", json=wider).raise_for_status()
        printed = (await stop_and_migrate(installation)).stderr
        assert [source["endpoint"]["id"] in printed for source in (widened, kept)] == [True, False]
        installation.dispatcher()
        expected = []
        with api(installation.gateway()) as newer:
            newer.headers.update(older.headers)
            for source in (widened, kept):
                secret = f"next-{source['name']}"
                newer.patch(f"/v1/sources/{source['id']}", json={"secret": secret}).raise_for_status()
                headers = {"X-GitHub-Event": "push", "X-Hub-Signature-256": f"sha256={sign(secret, b'{}')}"}
                newer.post(ingest_path(source), content=b"{}", headers=headers).raise_for_status()
                expected.append((f"/{source['name']}", [headers["X-Hub-Signature-256"]]))
        await wait_for_open_receipts(installation)
    found = [(each.line.split()[1], each.values("X-Hub-Signature-256")) for each in server.requests]
    assert sorted(found) == sorted(expected)


@pytest.mark.slow
@from_release("0.4.0")
async def test_endpoint_that_only_shares_a_sources_secret_keeps_its_events(installation):
    secret = "the-teams-one-long-webhook-secret"
    endpoints = {"all": ("relay", "*"), "deploys": ("relay", "deploy.*"), "hub": ("github", "deploy.*")}
    with ScriptedServer(responding(OK)) as server, api(installation.services[0]) as older:
        key = older.post("/v1/keys", json={"name": "admin", "scopes": ["operator"]}).json()["secret"]
        older.headers["Authorization"] = f"Bearer {key}"
        older.post("/v1/sources", json={"name": "code", "provider": "github", "secret": secret}).raise_for_status()
        for name, (profile, pattern) in endpoints.items():
            fields = {"name": name, "url": server.url(f"/{name}"), "signature": profile, "event_types": [pattern]}
            older.post("/v1/endpoints", json=fields | {"secret": secret}).raise_for_status()
        assert installation.services[1].stop() == 0
        older.post("/v1/events", json={"type": "deploy.started"}).raise_for_status()
        await stop_and_migrate(installation)
        installation.dispatcher()
        with api(installation.gateway()) as newer:
            newer.post("/v1/events", json={"type": "deploy.done"}, headers=older.headers).raise_for_status()
        await wait_for_open_receipts(installation)
    assert sorted(each.line.split()[1] for each in server.requests) == sorted(2 * [f"/{name}" for name in endpoints])
