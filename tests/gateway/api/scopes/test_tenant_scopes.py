"""Try every route and page beside a second organization. `tenants.txt` declares the tenants that each covers."""

import json
import re
from urllib.parse import urlencode

import pytest

from tests.gateway.api.harness import JSON
from tests.gateway.api.scopes.applications import Site
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.delivery_counts import count_changes
from tests.support.organizations import create_organization
from tests.support.tenant_scopes import DECLARED

ROUTES = {route: scope for route, scope in DECLARED.items() if not route.startswith("relay ")}
GENERATED_ID = re.compile(r"[a-z]+_[0-9a-f]{32}")


@pytest.fixture
async def rival(site):
    """Another organization with the same names. `site.tokens` gets an operator's key."""
    other = await Site.create(await create_organization(site.harness, "acct_rival"))
    operator = await site.harness.credentials.key("operator", tenant="acct_default")
    site.tokens["operator"] = operator.secret
    await count_changes(site.harness.database)
    return other


def marks(site):
    """Return the IDs of an organization, its customers and their resources."""
    generated = [each for each in map(str, site.ids.values()) if GENERATED_ID.fullmatch(each)]
    return {site.organization.id, *site.organization.customers.values(), *generated}


async def in_organization(site, who, route, body=None, *, key=None, **query):
    method, path = route.split()
    if path.startswith("/console"):
        browser = await site.browser(who, site.organization.id)
        url = f"{path}?{urlencode({**query, 'tenant': site.organization.id})}"
        return (await (browser.get(url) if method == "GET" else browser.post(url, body))).reply
    headers = [bearer(site.tokens[who]), ("Relay-Tenant", site.organization.id), JSON]
    headers += [("Idempotency-Key", key)] if key else []
    content = b"" if method == "GET" else json.dumps(body or {}).encode()
    return await call(
        site.app, method, f"{path}?{urlencode(query)}", headers=headers, body=content, stays_connected=True
    )


async def dead_letters(site):
    return len((await in_organization(site, "admin", "GET /v1/dead-letters", tenant="*")).json()["data"])


async def test_every_route_and_page_declares_its_scope(site):
    # A route with a parameter acts on the one resource that it names.
    lists = {route for route in site.routes() if re.fullmatch(r"\w+ /(v1|console)/[^{]*", route)}
    assert lists == set(ROUTES), "Decide which tenants the route covers, and list it in tenants.txt."


@pytest.mark.parametrize("who", ["admin", "operator"])
async def test_no_read_shows_another_organization(site, rival, who):
    queries = {"/console/export": {"format": "csv"}, "/console/search": {"q": "ada"}}
    ours, leaks, omissions = marks(site) - {site.organization.id}, {}, []
    for route in sorted(each for each in site.routes() if re.match("GET /(v1|console)/", each)):
        scope = ROUTES.get(route, "id")
        if scope == "installation" or route.endswith(("/live", "/wait")):
            continue
        path = rival.fill(route.split()[1])
        query = {"tenant": "*"} if scope in ("star", "totals") else queries.get(path, {})
        reply = await in_organization(site, who, f"GET {path}", **query)
        text = reply.body.decode(errors="replace") + reply.headers.get("location", "")
        if found := [mark for mark in marks(rival) if mark in text and mark not in path]:
            leaks[route] = found
        if scope in ("star", "customers") and not any(mark in text for mark in ours):
            omissions.append((route, reply.status))
        assert scope != "totals" or reply.status == 200, route
    assert (leaks, omissions) == ({}, [])


@pytest.mark.parametrize("who", ["admin", "operator"])
@pytest.mark.parametrize("action", ["redrive", "discard"])
async def test_bulk_action_reaches_customers_only_with_a_star(site, rival, who, action):
    route = f"POST /v1/dead-letters/{action}"
    assert (await in_organization(site, who, route, key="a")).json()["count"] == 0
    assert (await in_organization(site, who, route, key="a", tenant="*")).json()["code"] == "idempotency_key_reused"
    for _ in range(2):
        done = (await in_organization(site, who, route, key="b", tenant="*")).json()
        assert (done["count"], done["tenants"]) == (1, {site.organization.customers["ada"]: 1})
    assert (await dead_letters(site), await dead_letters(rival)) == (0, 1)


async def test_cursors_continue_in_the_next_tenant(site, rival):
    async def everywhere(method, path, body=b""):
        headers = [bearer(site.tokens["operator"]), JSON]
        return (await call(site.app, method, path, headers=headers, body=body)).json()

    owners = sorted(each.organization.customers["ada"] for each in (site, rival))
    first = await everywhere("GET", "/v1/dead-letters/groups?tenant=*&limit=1")
    second = await everywhere("GET", f"/v1/dead-letters/groups?tenant=*&limit=1&cursor={first['next_cursor']}")
    assert [group["tenant"] for group in first["data"] + second["data"]] == owners
    assert second["next_cursor"] is None
    changed, body = [], {"limit": 1}
    for more in (True, False):
        done = await everywhere("POST", "/v1/dead-letters/discard?tenant=*", json.dumps(body).encode())
        assert done["more"] is more
        changed += done["tenants"]
        body["cursor"] = done["next_cursor"]
    assert changed == owners


@pytest.mark.parametrize("who", ["admin", "operator"])
async def test_other_changes_stay_in_the_organization(site, rival, who):
    for each in (site, rival):
        headers = [*each.organization.headers("ada"), JSON, ("Relay-Subject", "eve")]
        assert (await call(site.app, "POST", "/v1/events", headers=headers, body=b'{"type": "a.b"}')).status == 202

    async def change(path, **body):
        return (await in_organization(site, who, f"POST /v1/{path}", body, tenant="*")).json()

    assert (await change("erasures", subject="eve"))["total"] == 1
    receipts = [each.ids["receipts"] for each in (site, rival)]
    for verb in ("cancel", "uncancel"):
        assert (await change(f"receipts/{verb}", receipt_ids=receipts))["not_found"] == receipts[1:]
    assert (await change("recoveries", since=site.since, endpoint=rival.ids["endpoints"]))["code"] == "not_found"
    assert (await change("listen", receipt_id=receipts[1]))["code"] == "not_found"
    assert (await change("listen/sign", receipt_id=receipts[1], url="http://a.test"))["code"] == "not_found"


@pytest.mark.parametrize("who", ["admin", "operator"])
async def test_listener_gets_each_customers_new_events(site, rival, who):
    start = (await in_organization(site, who, "POST /v1/listen", tenant="*")).json()
    for each, customer in ((site, "ada"), (rival, "ada"), (site, "bob"), (site, None)):
        headers = [*each.organization.headers(customer), JSON]
        assert (await call(site.app, "POST", "/v1/events", headers=headers, body=b'{"type": "a.b"}')).status == 202
    page = (
        await in_organization(site, who, "POST /v1/listen", {"positions": start["next_positions"]}, tenant="*")
    ).json()
    customers = site.organization.customers
    assert sorted(event["tenant"] for event in page["data"]) == sorted(
        [customers["ada"], customers["bob"], site.organization.id]
    )
    after = await in_organization(site, who, "POST /v1/listen", {"positions": page["next_positions"]}, tenant="*")
    assert after.json()["data"] == []


@pytest.mark.parametrize("who", ["admin", "operator"])
async def test_console_starts_a_job_in_each_customer_with_a_match(site, rival, who):
    confirmation = await in_organization(site, who, "GET /console/dead-letters/discard", customers="all")
    form = dict(re.findall(r'name="(customers|as_of)" value="([^"]*)"', confirmation.body.decode()))
    started = await in_organization(site, who, "POST /console/dead-letters/discard", {**form, "sure": "on"})
    assert started.status == 303
    jobs = await site.harness.sql("select tenant from dead_letter_jobs where is_discard")
    assert [job["tenant"] for job in jobs] == [site.organization.customers["ada"]]


@pytest.mark.parametrize("who", ["admin", "customer"])
async def test_listener_with_a_star_misses_nothing_of_a_backlog(site, rival, who):
    bob = site.organization.customers["bob"]
    secret = (
        site.tokens["admin"] if who == "admin" else (await site.harness.credentials.key("admin", tenant=bob)).secret
    )

    async def listen(positions):
        body = json.dumps({"positions": positions}).encode()
        return (await call(site.app, "POST", "/v1/listen?tenant=*", headers=[bearer(secret), JSON], body=body)).json()

    page, seen = await listen([]), []
    batch = json.dumps([{"type": "a.b", "payload": {}}] * 60).encode()
    for each in (site, rival, site):
        headers = [*each.organization.headers("bob"), JSON]
        await call(site.app, "POST", "/v1/events/batch", headers=headers, body=batch)
    for _ in range(4):
        page = await listen(page["next_positions"])
        seen += page["data"]
    assert (len(seen), len({event["receipt_id"] for event in seen})) == (120, 120)
    assert {event["tenant"] for event in seen} == {bob}


@pytest.mark.parametrize("who", ["customer", "session"])
async def test_customers_star_is_only_itself(site, rival, who):
    bob = site.organization.customers["bob"]
    if who == "customer":
        secret = (await site.harness.credentials.key("admin", tenant=bob)).secret
    else:
        secret = (await site.admin("POST /v1/tenants/bob/portal-sessions"))["token"]
    others = (marks(site) | marks(rival)) - {bob, site.organization.id}
    routes = [route for route, scope in ROUTES.items() if scope in ("star", "totals") and " /v1/" in route]
    for method, path in map(str.split, routes):
        body = b"" if method == "GET" else b"{}"
        headers = [bearer(secret), JSON]
        reply = await call(site.app, method, f"{path}?tenant=*", headers=headers, body=body, stays_connected=True)
        assert reply.status < 500, path
        assert not [mark for mark in others if mark in reply.body.decode()], path
    assert (await dead_letters(site), await dead_letters(rival)) == (1, 1)


@pytest.mark.parametrize("who", ["admin", "operator"])
async def test_cursor_cannot_name_another_organizations_customer(site, rival, who):
    cursor = f"{rival.organization.customers['ada']}."
    groups = await in_organization(site, who, "GET /v1/dead-letters/groups", tenant="*", cursor=cursor)
    assert {group["tenant"] for group in groups.json()["data"]} <= marks(site)
    discarded = await in_organization(site, who, "POST /v1/dead-letters/discard", {"cursor": cursor}, tenant="*")
    assert (discarded.status, await dead_letters(rival)) == (202, 1)
