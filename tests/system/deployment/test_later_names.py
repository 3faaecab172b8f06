"""Every reader shows a later release's reasons and audit actions as text (`docs/internals/migrations.md`)."""

import html
import json
import re
from base64 import urlsafe_b64decode, urlsafe_b64encode
from types import SimpleNamespace
from uuid import uuid4

import httpx
import pytest

from relay_client import Relay
from tests.released.database.vendors import ingest_path
from tests.support.installation import START_SECONDS, api, eventually, metrics
from tests.support.later_release import migrate_to_later
from tests.support.releases import ROOT
from tests.support.tools import node
from tests.support.typescript import run
from tests.system.clients.node import compile_for_node

DEAD, HELD, DISABLED, ERROR, CAUSE = "later_dead", "later_held", "later_disabled", "later_error", "later_cause"
ACTION = "later.action"
CUSTOMER = {"Relay-Tenant": "shop"}

ROWS = """
do $$ declare
    dead uuid := (select id from endpoints where name = 'dead');
begin
    update deliveries set status = 'dead', dead_reason = 'later_dead', dead_at = now(), attempts = 1,
                          claimed_at = now(), last_error = 'later_error: details'
    where endpoint_id in (select id from endpoints where name in ('dead', 'disabled'));
    insert into delivery_attempts
        (delivery_id, at, lease_token, attempt, generation, outcome_class, reason, error_class)
    select id, now(), id, 1, generation, 'permanent', last_error, 'later_error'
    from deliveries where endpoint_id = dead;
    update endpoint_state set failing_since = now() - interval '1 hour', last_failed_at = now(), failed_attempts = 50,
                              outage_since = now() - interval '1 hour', last_error = 'later_error'
    where endpoint_id = dead;
    update endpoint_state set held_reason = 'later_held', held_until = now() + interval '1 hour'
    where endpoint_id = (select id from endpoints where name = 'held');
    update endpoints set status = 'disabled', status_cause = 'gone', status_reason = 'later_disabled'
    where name = 'disabled';
    update rejections set cause = 'later_cause';
    update sources set last_rejection = last_rejection || '{"cause": "later_cause"}';
    insert into audit (id, tenant, actor, actor_tenant, action)
    select id, tenant, 'local', tenant, 'later.action' from endpoints where id = dead;
end $$
"""


@pytest.fixture
async def later(installation, receiver):
    """A gateway, and a customer's event, endpoints and source with the later release's values."""
    await migrate_to_later(installation.dsn, f"alter type dead_reason add value '{DEAD}';")
    gateway = installation.gateway()
    with api(gateway) as client:

        def create(path, **fields):
            response = client.post(path, json=fields)
            assert response.is_success, response.text
            return response.json()

        key = create("/v1/keys", name="root", scopes=["operator", "admin", "ingest"])["secret"]
        client.headers["Authorization"] = f"Bearer {key}"
        client.patch("/v1/tenants/acct_default", json={"kind": "organization"}).raise_for_status()
        tenant = (
            client.put("/v1/tenants/shop", json={"name": "Shop", "notify_after_seconds": 1})
            .raise_for_status()
            .json()["id"]
        )
        portal = create("/v1/tenants/shop/portal-sessions")["token"]
        client.headers.update(CUSTOMER)
        ids = {
            name: create("/v1/endpoints", name=name, description=name, url=receiver.url())["id"]
            for name in ("dead", "held", "disabled")
        }
        receipt = create("/v1/events", type="order.paid")
        source = create("/v1/sources", name="github", provider="github", secret="secret", keep_rejected=True)
        client.post(ingest_path(source), json={}, headers={"X-Hub-Signature-256": "sha256=" + "0" * 64})
        is_kept = "select exists (select from rejections, sources where last_rejection is not null)"
        await eventually(lambda: installation.value(is_kept), START_SECONDS, "the rejection is stored")
        await installation.fetch(ROWS)
        ids |= {f"to_{each['consumer']}": each["id"] for each in receipt["deliveries"]}
        ids |= {"receipt": receipt["receipt_id"], "source": source["id"]}
        installation.environment |= {"RELAY_URL": gateway.url, "RELAY_API_KEY": key}
        yield SimpleNamespace(client=client, url=gateway.url, key=key, tenant=tenant, portal=portal, ids=ids)


def assert_shown(later, read, expected):
    texts = {name: read(name.format_map(later.ids)) for name in expected}
    assert not [(name, value) for name, values in expected.items() for value in values if value not in texts[name]]


def get(client, path, **options):
    response = client.get(path, follow_redirects=True, **options)
    assert response.status_code == 200, (path, response.text)
    return response.text


async def test_the_apis_and_the_client_return_them(later):
    expected = {
        "/v1/audit": [ACTION],
        "/v1/receipts": [DEAD, HELD],
        "/v1/receipts/{receipt}": [DEAD, HELD, ERROR],
        "/v1/deliveries/{to_dead}": [DEAD, ERROR],
        "/v1/dead-letters": [DEAD],
        "/v1/endpoints": [HELD, DISABLED, ERROR],
        "/v1/endpoints/{dead}/deliveries": [DEAD],
        "/v1/endpoints/{dead}/health": [ERROR],
        "/v1/endpoints/{held}/health": [HELD],
        "/v1/endpoint-health": [ERROR],
        "/v1/signals": [DEAD, HELD],
        "/v1/attempts/export": [ERROR],
        "/v1/sources": [CAUSE],
        "/v1/sources/{source}/rejections": [CAUSE],
    }
    assert_shown(later, lambda path: get(later.client, path), expected)
    del later.client.headers["Relay-Tenant"]
    later.ids |= {
        each["description"]: each["id"] for each in later.client.get("/api/v1/app/shop/endpoint").json()["data"]
    }
    later.ids["message"] = later.client.get("/api/v1/app/shop/msg").json()["data"][0]["id"]
    expected = {
        "/v1/signals": [DEAD],
        "/api/v1/app/shop/attempt/endpoint/{dead}": ['"fail"'],
        "/api/v1/app/shop/endpoint/{dead}/msg": ['"fail"'],
        "/api/v1/app/shop/msg/{message}/endpoint": ['"fail"'],
    }
    assert_shown(later, lambda path: get(later.client, path), expected)
    with Relay(later.url, later.key, tenant="shop") as client:
        assert client.receipts.get(later.ids["receipt"])["diagnosis"]["code"] == DEAD


async def test_dead_letters_can_be_paged_and_resent_and_typos_are_rejected(later):
    client, groups = later.client, "/v1/dead-letters/groups"
    first = client.get(groups, params={"limit": 1}).json()
    second = client.get(groups, params={"cursor": first["next_cursor"]}).json()
    found = [(each["consumer"], each["reason"]) for each in first["data"] + second["data"]]
    assert found == [("dead", DEAD), ("disabled", DEAD)]
    damaged = urlsafe_b64encode(urlsafe_b64decode(first["next_cursor"] + "==")[:-1]).decode().rstrip("=")
    assert client.get(groups, params={"cursor": damaged}).json()["code"] == "bad_cursor"
    assert client.get("/v1/audit?action=typo").status_code == 400
    assert client.get("/v1/dead-letters?reason=EXHAUSTED").status_code == 400

    def change(action, **filters):
        return client.post(f"/v1/dead-letters/{action}", json=filters, headers={"Idempotency-Key": str(uuid4())})

    assert change("discard", reason="typo").status_code == 400

    change("redrive", consumer="dead").raise_for_status()
    change("discard", consumer="disabled").raise_for_status()
    assert client.get("/v1/dead-letters").json()["data"] == []
    assert DEAD in get(client, f"/v1/receipts/{later.ids['receipt']}")


async def test_the_console_and_the_portal_show_them(later):
    client = later.client
    del client.headers["Relay-Tenant"], client.headers["Authorization"]
    expected = {"/endpoints/{dead}": [ERROR], "/deliveries/{to_dead}": [DEAD, ERROR], "/deliveries/{to_held}": []}
    headers = {"Authorization": f"Bearer {later.portal}"}
    assert_shown(later, lambda path: get(client, f"/portal/acct_default{path}", headers=headers), expected)

    csrf = re.search(r'name="csrf" value="([^"]*)"', get(client, "/console/sign-in"))[1]
    client.post("/console/sign-in", data={"key": later.key, "csrf": csrf})

    def read(path):
        return get(client, httpx.URL(f"/console{path}").copy_add_param("tenant", later.tenant))

    expected = {
        "/": [],
        "/events": [],
        "/receipts/{receipt}": [DEAD, ERROR],
        "/receipts/{receipt}/redrive": [],
        "/receipts/{receipt}/discard": [DEAD],
        "/dead-letters": [DEAD],
        "/dead-letters?by=endpoint": [DEAD],
        "/endpoints": [HELD, ERROR],
        "/endpoints/{dead}": [DEAD, ERROR],
        "/endpoints/{held}": [HELD],
        "/endpoints/{disabled}": [DISABLED],
        "/settings/sources/{source}": [CAUSE],
        "/settings/audit": [ACTION],
    }
    assert_shown(later, read, expected)
    lists = read("/dead-letters") + read("/dead-letters?by=endpoint")
    links = re.findall(r'href="(/console/dead-letters[^"]*consumer=dead[^"]*)"', lists)
    assert links
    for link in links:
        get(client, html.unescape(link))


@pytest.mark.slow
async def test_commands_print_them(later, installation):
    installation.environment["RELAY_TENANT"] = "shop"

    def read(command):
        done = installation.run(*command.split(), "--text")
        assert done.returncode == 0, (command, done.stderr)
        return done.stdout + done.stderr

    expected = {
        "admin audit": [ACTION],
        "events show {receipt}": [DEAD, HELD],
        "deliveries show {to_dead}": [DEAD, ERROR],
        "dlq list": [DEAD],
        "endpoints show held": [HELD],
        "endpoints show disabled": [DISABLED],
        "sources show github": [CAUSE],
    }
    assert_shown(later, read, expected)
    assert ERROR in installation.run("admin", "export-attempts").stdout
    del installation.environment["RELAY_TENANT"]
    assert installation.run("export").returncode == 0
    assert json.loads(installation.run("doctor").stdout)["checks"]
    assert json.loads(installation.run("admin", "verify").stdout)["ok"]


@pytest.mark.slow
async def test_the_typescript_client_returns_them(later, tmp_path):
    compile_for_node(tmp_path, "--outDir", tmp_path / "client", ROOT / "clients/typescript/src/index.ts")
    program = """
        const { Relay } = await import("./client/index.js");
        const relay = new Relay(process.env.URL, process.env.KEY, { tenant: "shop" });
        console.log((await relay.receipts.get(process.env.RECEIPT)).diagnosis.code);
    """
    variables = {"URL": later.url, "KEY": later.key, "RECEIPT": later.ids["receipt"]}
    assert run(tmp_path, node(), "--input-type=module", "-e", program, **variables).strip() == DEAD


@pytest.mark.slow
async def test_a_dispatcher_counts_them_and_sends_notices(later, installation, receiver):
    later.client.post("/v1/notices/recipients", json={"target": receiver.url("/status/200")}).raise_for_status()
    dispatcher = installation.dispatcher()

    async def is_counted():
        return metrics(dispatcher)['relay_deliveries_deferred_total{reason="unknown"}']

    async def is_notified():
        return any(ERROR.encode() in each for each in receiver.bodies())

    await eventually(is_counted, START_SECONDS, "the deferral is counted")
    await eventually(is_notified, START_SECONDS, "a notice names the error")
    assert "loop_crashed" not in dispatcher.log.read_text()
