"""The real processes of each release keep working during and after an upgrade (`docs/operations/upgrading.md`)."""

import asyncio
import json
import re
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import asynccontextmanager, contextmanager
from datetime import UTC, datetime, timedelta
from uuid import uuid4

import asyncpg
import pytest

from benchmarks.seed import history
from relay import __version__
from relay.domain.auth.credentials import hash_secret
from relay.domain.auth.sso import UserSession, parse_role
from relay.store.auth.sessions import Sessions
from relay.store.db.database import Database
from relay.store.db.migrate import migrate
from tests.extras.svix.api.harness import Server
from tests.released.database.vendors import ingest_path, sign
from tests.support.installation import Installation, add_endpoint, api, eventually, kill
from tests.support.releases import RELEASES, ROOT, ReleasedCode
from tests.support.servers.pgbouncer import PgBouncer
from tests.support.servers.scripted_server import OK, ScriptedServer, responding
from tests.system.conftest import LONG_TIMEOUTS, fresh_database, managed

pytestmark = pytest.mark.requires_tool("git")

TIMEOUT_SECONDS = 90.0
PRODUCERS, PAUSE_SECONDS = 2, 0.05

THIS_RELEASE = __version__.partition(".dev")[0]
ROLLBACK_TARGETS = RELEASES[3:]

METHODS = ("GET", "POST", "PUT", "PATCH", "DELETE")
EXEMPT_ROUTES = re.compile(r"GET /(healthz|metrics|console(/(static|oidc)/.*)?|api/v1/(openapi.json|health(/ping)?))")
"""The routes that need no database, and Svix's health check, which reports a failure with 500 as Svix does."""

DISCONNECT = """
select pg_terminate_backend(pid, 30000) from pg_stat_activity
where datname = current_database() and pid <> pg_backend_pid() and backend_type = 'client backend'
"""


def from_release(*versions):
    releases = [each for each in RELEASES if each.version in versions]
    return pytest.mark.parametrize("old", releases, indirect=True, ids=lambda release: release.version)


@pytest.fixture(scope="module", params=RELEASES, ids=lambda release: release.version)
def old(request, tmp_path_factory):
    return ReleasedCode(request.param, tmp_path_factory.mktemp("release"))


@pytest.fixture
def installation(old, database_server, template_database, tmp_path, request):
    """An installation that the old release created, with its gateway and dispatcher running."""
    with fresh_database(database_server, template_database) as dsn:
        for installation in managed(Installation(tmp_path, dsn, LONG_TIMEOUTS), request):
            asyncio.run(installation.fetch("drop schema public cascade"))
            asyncio.run(installation.fetch("create schema public"))
            with old.running_in(installation):
                assert len(json.loads(installation.run("migrate", "--json").stdout)["applied"]) == old.release.schema
                services = installation.gateway(), installation.dispatcher()
            assert all(service.started for service in services)
            yield installation


def publish(client, statuses):
    """Post a unique event, and record the response's status under its body."""
    key = uuid4().hex
    response = client.post("/v1/events", json={"type": "order.paid", "key": key}, headers={"Idempotency-Key": key})
    statuses[response.request.content] = response.status_code
    return response


def receipt_path(response):
    return f"/v1/receipts/{response.json()['receipt_id']}"


def retry_503(request):
    """Return a successful response. A migration can fail one prepared statement on each pooled connection."""
    for _ in range(10):
        if (response := request()).status_code != 503:
            break
    return response.raise_for_status()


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


async def wait_for_open_receipts(installation):
    query = "select bool_and(outcome is not distinct from 'delivered') from receipts"
    await eventually(lambda: installation.value(query), TIMEOUT_SECONDS, "every receipt is delivered")


@pytest.mark.slow
@from_release("0.1.0", "0.2.0")
async def test_old_dispatcher_prunes_on_the_new_schema(old, installation, receiver):
    add_endpoint(installation.services[0], receiver.url())
    assert installation.run("migrate").returncode == 0
    connection = await asyncpg.connect(installation.dsn)
    try:
        await history.events(connection, history.days_ago(40), 100)
        await connection.execute("update receipts set closed_at = now() where event_id = 'evt_1'")
    finally:
        await connection.close()
    # A dispatcher prunes at startup and then hourly, and starts only if it knows every recorded migration.
    await installation.fetch("delete from schema_migrations where number > $1", old.release.schema)
    with old.running_in(installation):
        installation.dispatcher()
    await eventually(lambda: installation.value("select max(compacted_bytes) from old_days"), TIMEOUT_SECONDS, "a pass")
    left = "select array_agg(j.event_id) from journal j full join receipts r on r.id = j.receipt_id"
    assert await installation.value(left) == ["evt_1"]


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
    if old.release not in ROLLBACK_TARGETS:
        old_dispatcher.start()
        assert old_dispatcher.wait() == 1, "this release cannot start on a later schema"


@pytest.mark.slow
@from_release(*(each.version for each in ROLLBACK_TARGETS))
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
@from_release("0.4.0")
async def test_old_processes_send_no_scheduled_event_early(old, installation, receiver):
    old_gateway, old_dispatcher = installation.services
    assert installation.run("migrate").returncode == 0
    gateway, due = installation.gateway(), datetime.now(UTC) + timedelta(seconds=5)
    with api(gateway) as client, api(old_gateway) as old_client:
        for ordering in ("none", "endpoint"):
            add_endpoint(gateway, receiver.url(), event_types=["routed"], ordering=ordering)
        for name in ("routed", "unrouted"):
            response = client.post("/v1/events", json={"type": name}, headers={"Relay-Deliver-At": due.isoformat()})
            for each in response.raise_for_status().json()["deliveries"]:
                retry_503(lambda each=each: old_client.post(f"/v1/deliveries/{each['id']}/redrive"))
        for ordering in ("none", "endpoint"):
            add_endpoint(gateway, receiver.url(), event_types=["unrouted"], ordering=ordering)
        retry_503(lambda: old_client.post(f"{receipt_path(response)}/redrive"))
        for option in ({"delay_seconds": 1}, {"ordering": "key", "latest_only": True}):
            assert client.post("/v1/endpoints", json={"url": receiver.url(), **option}).status_code == 409
    closed = "select bool_and(outcome is not null) from receipts"
    await eventually(lambda: installation.value(closed), TIMEOUT_SECONDS, "every receipt is closed")
    assert await installation.value("select count(*) from deliveries where claimed_at >= $1", due) == 4
    assert len(receiver.bodies()) == 4
    assert await installation.value("select oldest_schema from upgrade_fence") <= old.release.schema
    assert "loop_crashed" not in old_dispatcher.log.read_text()


@pytest.mark.slow
@from_release(RELEASES[-1].version)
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


@pytest.mark.slow
@pytest.mark.parametrize("old", RELEASES[1:3], indirect=True, ids=lambda release: release.version)
async def test_old_processes_give_an_organization_its_default_and_still_probe(installation, receiver):
    old_gateway, _ = installation.services
    with api(old_gateway) as client:
        key = client.post("/v1/keys", json={"name": "root", "scopes": ["operator", "admin", "ingest"]}).json()
        client.headers["authorization"] = f"Bearer {key['secret']}"
        client.patch("/v1/tenants/acct_default", json={"kind": "organization"}).raise_for_status()
        client.post("/v1/endpoints", json={"url": receiver.url()}).raise_for_status()
        assert installation.run("migrate").returncode == 0
        retry_503(lambda: client.post("/v1/endpoints", json={"url": receiver.url()}))
        assert await installation.value("select array_agg(breaker_holds) from endpoints") == ["retries"] * 2
        await installation.fetch("update endpoint_state set breaker = 'open', cooldown_until = now()")
        retry_503(lambda: publish(client, {}))
    await wait_for_open_receipts(installation)


@pytest.mark.slow
@from_release("0.4.0")
async def test_old_dispatcher_counts_attempts_behind_an_open_breaker(installation, receiver):
    old_gateway, _ = installation.services
    with api(old_gateway) as client:
        endpoint = {"url": receiver.url("/status/500"), "breaker_holds": "retries", "retry": {"max_attempts": 1}}
        client.post("/v1/endpoints", json=endpoint).raise_for_status()
        assert installation.run("migrate").returncode == 0
        await installation.fetch("update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 h'")
        retry_503(lambda: publish(client, {}))
    is_exhausted = "select dead_reason = 'exhausted' and attempts = 1 from deliveries"
    await eventually(lambda: installation.value(is_exhausted), 60.0, "the only attempt counts")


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
        for table in tables - {"schema_migrations"}:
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
    recording = ROOT / "tests/released" / old.release.version / "interface" / file
    keys = json.loads(recording.read_text()) if recording.exists() else {}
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


async def wait_until_fenced(old, gateway, dispatcher=None):
    """Wait until the gateway is not ready, and the dispatcher has logged the reason."""
    # The intake check of 0.1.0 uses nothing but PostgreSQL's own functions.
    paths = ["/readyz"] if old.release.version == "0.1.0" else ["/readyz", "/readyz?for=intake"]

    async def is_fenced():
        with api(gateway) as client:
            statuses = {client.get(path).status_code for path in paths}
        return statuses == {503} and (dispatcher is None or "upgrade this process" in dispatcher.log.read_text())

    await eventually(is_fenced, TIMEOUT_SECONDS, "the old processes are fenced")


async def contents(installation):
    """Return the rows of every table."""
    tables = [name for (name,) in await installation.fetch("select name from table_policies()")]
    queries = (f"select '{name}', t::text from {name} t" for name in tables)  # noqa: S608 - Relay's own tables
    return set(map(tuple, await installation.fetch(" union all ".join(queries))))


@from_release("0.2.0")
@pytest.mark.slow
async def test_processes_that_reconnect_after_a_new_feature_neither_read_nor_write(old, installation, receiver):
    old_gateway, old_dispatcher = installation.services
    assert installation.run("migrate").returncode == 0
    gateway = installation.gateway()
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
        await wait_until_fenced(old, old_gateway, old_dispatcher)

        assert unfenced_routes(old, old_gateway, organization.key, id=endpoint, app="ada") == {}
        for path in (f"/portal/{organization.id}/", f"/portal/{organization.id}/deliveries", "/v1/endpoints"):
            assert portal.get(old_gateway.url + path).status_code == 503
    assert await contents(installation) == before

    installation.dispatcher()
    await wait_for_open_receipts(installation)
    assert len(receiver.received()) == await installation.value("select attempts from deliveries") == 1
    assert "loop_crashed" not in old_gateway.log.read_text() + old_dispatcher.log.read_text()


@pytest.mark.slow
@from_release("0.1.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0")
async def test_fence_stops_the_other_releases(old, installation):
    assert installation.run("migrate").returncode == 0
    key = json.loads(installation.run("keys", "create", "--local", "--json").stdout)["secret"]
    old_gateway, old_dispatcher = installation.services
    turn_on = f"select require_release('{THIS_RELEASE}', 'a feature')"
    with pytest.raises(asyncpg.PostgresError, match="a feature"):
        await installation.fetch(turn_on)
    async with disconnected(installation, old_gateway, old_dispatcher):
        await installation.fetch(turn_on)
        before = await contents(installation)
    await wait_until_fenced(old, old_gateway, old_dispatcher)
    assert unfenced_routes(old, old_gateway, key) == {}
    assert await contents(installation) == before
    assert "loop_crashed" not in old_gateway.log.read_text() + old_dispatcher.log.read_text()


@pytest.mark.slow
@from_release("0.2.0")
async def test_script_params_fence_out_a_gateway_behind_a_pooler(old, installation, pgbouncer_program, tmp_path):
    assert [service.stop() for service in installation.services] == [0, 0]
    message = {"eventType": "a.b", "payload": {}, "transformationsParams": {"a": "private"}}
    stored = "select count(*) from journal where forwarded::text like '%private%'"
    with PgBouncer(pgbouncer_program, tmp_path / "pgbouncer", installation.dsn) as pooler:
        with old.running_in(installation):
            old_gateway = installation.gateway(API_POOLER_URL=pooler.dsn)
        assert old_gateway.started
        assert installation.run("migrate").returncode == 0
        with Server.connect(installation, installation.gateway()) as server:
            organization = server.create_organization()
            organization.api.post("/app", json={"name": "Ada", "uid": "ada"}).raise_for_status()
            retry_503(lambda: organization.native.get(f"{old_gateway.url}/v1/endpoints"))
            # Version 0.2.0 accepts such a message and ignores its parameters, so a new gateway does the same for now.
            organization.api.post("/app/ada/msg", json=message).raise_for_status()
            assert await installation.value(stored) == 0

            # PgBouncer's sessions stay.
            kill(old_gateway.worker(), signal.SIGSTOP)
            await installation.fetch(f"{DISCONNECT} and application_name <> 'relay gateway api'")
            retry_503(lambda: organization.api.post("/app/ada/msg", json=message))
            kill(old_gateway.worker(), signal.SIGCONT)
            assert await installation.value(stored) == 1
            await wait_until_fenced(old, old_gateway)
            assert unfenced_routes(old, old_gateway, organization.key, app="ada") == {}
        assert old_gateway.stop() == 0


@pytest.mark.slow
@from_release("0.2.0")
async def test_migration_fences_a_gateway_that_reconnected_under_the_previous_release(old, installation, tmp_path):
    old_gateway, old_dispatcher = installation.services
    assert old_dispatcher.stop() == 0
    with ReleasedCode(RELEASES[2], tmp_path / "previous").running_in(installation):
        async with disconnected(installation, old_gateway):
            assert installation.run("migrate").returncode == 0
            gateway = installation.gateway()
            add_endpoint(gateway, "http://127.0.0.1:9000/", signature="ed25519")
    with api(old_gateway) as client:
        retry_503(lambda: client.get("/v1/receipts"))
    assert installation.run("migrate").returncode == 0
    key = json.loads(installation.run("keys", "create", "--local", "--json").stdout)["secret"]
    await wait_until_fenced(old, old_gateway)
    assert unfenced_routes(old, old_gateway, key) == {}
    with api(gateway) as client:
        assert retry_503(lambda: client.get("/v1/endpoints", headers={"Authorization": f"Bearer {key}"})).json()["data"]


@pytest.mark.slow
@from_release("0.1.0")
async def test_first_release_lists_the_dead_letters_of_a_new_gateway(installation, receiver):
    old_gateway, _ = installation.services
    assert installation.run("migrate").returncode == 0
    gateway = installation.gateway()
    with api(gateway) as client:
        client.post("/v1/events", json={"type": "unrouted"}).raise_for_status()
        add_endpoint(gateway, receiver.url("/status/400"))
        client.post("/v1/events", json={"type": "rejected"}).raise_for_status()
    is_dead = "select status = 'dead' from deliveries"
    await eventually(lambda: installation.value(is_dead), TIMEOUT_SECONDS, "the delivery fails")
    with api(old_gateway) as client:
        letters = retry_503(lambda: client.get("/v1/dead-letters")).json()["data"]
    assert [each["event_id"][:4] for each in letters] == ["evt_", "evt_"]


@pytest.mark.slow
@from_release("0.1.0", "0.2.0")
async def test_old_gateway_rejects_a_single_sign_on_session(installation):
    assert installation.run("migrate").returncode == 0
    secret = json.loads(installation.run("keys", "create", "--local", "--json").stdout)["secret"]
    user = UserSession("https://id.example.com", "1", "Name", parse_role("groups=all:acct_default:read"))
    database = await Database.connect(installation.dsn, name="test", size=1)
    try:
        for token, owner, status in (("key", hash_secret(secret), 200), ("user", user, 303)):
            await Sessions(database).open(token, owner, seconds=600)
            with api(installation.services[0]) as client:
                assert client.get("/console/events", headers={"Cookie": f"relay_console={token}"}).status_code == status
    finally:
        await database.close()


@pytest.mark.slow
@from_release("0.4.0")
async def test_old_release_routes_and_signs_for_linked_handlers(installation):
    with ScriptedServer(responding(OK)) as server, api(installation.services[0]) as older:
        key = older.post("/v1/keys", json={"name": "admin", "scopes": ["operator"]}).json()["secret"]
        older.headers["Authorization"] = f"Bearer {key}"

        def send(method, path, client=older, **body):
            return retry_503(lambda: client.request(method, path, json=body)).json()

        def forward(name, client=older, provider="github"):
            fields = {"name": name, "provider": provider, "secret": name, "forward_to": server.url(f"/{name}")}
            return send("POST", "/v1/sources", client, **fields)

        def widen(source, client=older):
            send("PATCH", f"/v1/endpoints/{source['endpoint']['id']}", client, filter={"type": "github.push"})

        widened, kept = forward("widened"), forward("kept")
        widen(widened)
        printed = installation.run("migrate").stderr
        assert [each["endpoint"]["id"] in printed for each in (widened, kept)] == [True, False]
        late = forward("late")
        with api(installation.gateway()) as newer:
            newer.headers.update(older.headers)
            widen(late, newer)
            created = forward("created", newer)
            assert forward("shop", newer, "shopify")["endpoint"]["sign_as_vendor"] is False
        expected = []
        for source in (widened, kept, late, created):
            widen(source)
            secret = f"next-{source['name']}"
            send("PATCH", f"/v1/sources/{source['id']}", secret=secret)
            headers = {"X-GitHub-Event": "push", "X-Hub-Signature-256": f"sha256={sign(secret, b'{}')}"}
            older.post(ingest_path(source), content=b"{}", headers=headers).raise_for_status()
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
        assert installation.run("migrate").returncode == 0
        installation.dispatcher()
        with api(installation.gateway()) as newer:
            newer.post("/v1/events", json={"type": "deploy.done"}, headers=older.headers).raise_for_status()
        await wait_for_open_receipts(installation)
    assert sorted(each.line.split()[1] for each in server.requests) == sorted(2 * [f"/{name}" for name in endpoints])
