"""Cross each kind of delivery with everything that lists, counts, reports or resends deliveries.

A row names the kinds that it must include, and must leave out all others. Commands and clients call these routes.
"""

import json
import re
from datetime import timedelta
from functools import reduce
from operator import getitem

import httpx
import pytest

from tests.extras.console.harness import Page
from tests.extras.notices.email_scene import scene
from tests.extras.notices.team import team
from tests.gateway.api.scopes.applications import Site
from tests.services.kinds.customer import ENDPOINT, MESSAGE, PORTAL, SVIX, SVIX_ENDPOINT, Customer
from tests.services.kinds.kinds import STATES, Handler, PullHandler
from tests.services.signals.doctor import doctor, levels
from tests.support.consistency import assert_consistent_through
from tests.support.delivery_counts import count_changes
from tests.support.notices import pass_time

__all__ = ["scene", "team"]

ALL = set(STATES)
DEAD = {"dead"}
FAILED = {"retrying", "dead"}
REJECTED = FAILED | {"discarded"}
"""The real events whose attempt failed."""
ACCEPTED = {"delivered", "passed_test"}
REFUSED = REJECTED | {"failed_test"}
ATTEMPTED = ACCEPTED | REFUSED
DUE = {"pending", "waiting_test"}
BACKLOG = DUE | {"retrying"}
QUEUED = BACKLOG | {"scheduled"}
WITHDRAWN = {"canceled", "replaced"}
GIVEN_UP = {"discarded", "erased", "failed_test"}
TESTS = {"passed_test", "failed_test", "waiting_test"}


BADGES = STATES | {"erased": "erased"}


def by_state(prefix, states=STATES):
    return {prefix + state: {kind for kind in ALL if states[kind] == state} for state in states.values()}


# The kinds that appear in a response.
LISTS = {
    "/v1/receipts": ALL,
    "/v1/receipts?state=open": QUEUED | DEAD,
    "/v1/receipts?state=closed": ACCEPTED | WITHDRAWN | GIVEN_UP,
    "/v1/receipts?state=failed": FAILED,
    "/v1/receipts?state=pending": QUEUED,
    "/v1/receipts?state=delivered": ACCEPTED,
    "/v1/receipts?search=sample": ALL - TESTS - {"erased"},
    f"{ENDPOINT}/deliveries": ALL,
    **by_state(f"{ENDPOINT}/deliveries?state="),
    **by_state("/v1/receipts?delivery_state="),
    f"{ENDPOINT}/deliveries?status=failed": FAILED,
    f"{ENDPOINT}/deliveries?status=pending": QUEUED,
    f"{ENDPOINT}/deliveries?status=delivered": ACCEPTED | WITHDRAWN,  # A status keeps its released meaning.
    f"{ENDPOINT}/deliveries?status=dead": DEAD | GIVEN_UP,
    "/v1/dead-letters": DEAD,
    "/v1/attempts/export": ATTEMPTED,
    f"{SVIX}/msg": ALL,
    f"{SVIX_ENDPOINT}/msg": ATTEMPTED,
    f"{SVIX_ENDPOINT}/msg?status=0": ACCEPTED,
    f"{SVIX_ENDPOINT}/msg?status=2": REFUSED - {"retrying"},
    SVIX + "/attempt/endpoint/{endpoint}": ATTEMPTED,
    SVIX + "/attempt/endpoint/{endpoint}?status=0": ACCEPTED,
    SVIX + "/attempt/endpoint/{endpoint}?status=2": REFUSED,
    "/console/events": ALL,
    "/console/events?state=failed": FAILED,
    **by_state("/console/events?delivery_state=", BADGES),
    "/console/dead-letters?consumer=shop": DEAD,
    "/console/customers/dead-letters": DEAD,
    "/console/export?format=csv": ATTEMPTED,
    f"{PORTAL}/deliveries": ALL,
    f"{PORTAL}/deliveries?status=failed": FAILED,
    **by_state(f"{PORTAL}/deliveries?status=", BADGES),
    f"{PORTAL}/export?format=csv": ATTEMPTED,
}

# The kinds that add one to a number or a list in a response, or that give a field the value after `=`.
COUNTS = {
    "/v1/deliveries/{id}": {"attempts": ATTEMPTED, "canceled": WITHDRAWN, "test": TESTS},
    "/v1/receipts/{id}": {"test": TESTS, "discarded": GIVEN_UP, "diagnosis.code=delivered": ACCEPTED},
    "/v1/receipts/{id}/wait?timeout=0": {
        "outcome=delivered": ACCEPTED | {"replaced"},
        "outcome=closed_incomplete": GIVEN_UP | {"canceled"},
    },
    "/v1/dead-letters/groups": {"data": DEAD},
    f"{ENDPOINT}/health": {
        "pending": BACKLOG,
        "scheduled": {"scheduled"},
        "dead": DEAD,
        "rates.attempts": ATTEMPTED,
        "rates.succeeded": ACCEPTED,
        "health=ok": ACCEPTED,
        "health=failing": REJECTED,
    },
    "/v1/endpoint-health": {
        "data.0.pending": BACKLOG,
        "data.0.scheduled": {"scheduled"},
        "data.0.dead": DEAD,
        "data.0.succeeded": ACCEPTED,
    },
    "/v1/delivery-counts": {
        "delivered": ACCEPTED,
        "within_minute": ACCEPTED,
        "waiting": QUEUED,
        "failed": DEAD | GIVEN_UP,
        "canceled": WITHDRAWN,
    },
    "/v1/signals": {
        "depth.pending": BACKLOG,
        "depth.scheduled": {"scheduled"},
        "depth.dead": DEAD,
        "dead_letter_inflow.data": {"dead", "discarded"},
        "oldest_open_receipt.receipt_id=None": ALL - {"pending", "retrying"},
    },
    f"{SVIX_ENDPOINT}/stats": {
        "success": ACCEPTED,
        "fail": REFUSED,
        "pending": DUE | {"scheduled"},
        "canceled": WITHDRAWN,
    },
    SVIX + "/attempt/msg/{msg}": {"data": ATTEMPTED},
    f"{MESSAGE}/attempt": {"data": ATTEMPTED},
    f"{MESSAGE}/endpoint": {"data": ATTEMPTED},
    MESSAGE + "/endpoint/{endpoint}/attempt": {"data": ATTEMPTED},
}

# The kinds that an operator hears about.
REPORTS = {
    "pending gauge": BACKLOG,
    "scheduled gauge": {"scheduled"},
    "dead letter gauge": DEAD,
    "oldest open gauge": {"pending", "retrying"},
    "doctor's dead letters": DEAD,
    "doctor's endpoints": FAILED,
    "overview": FAILED,
    "notice": FAILED,
}

# The kinds that one request resends.
BULK_RESENDS = {
    "/v1/dead-letters/redrive": DEAD,
    "/v1/recoveries": FAILED,
    f"{ENDPOINT}/replays?mode=missing": set(),
    f"{ENDPOINT}/replays?mode=failed": REJECTED,
    f"{ENDPOINT}/replays?mode=all": REJECTED | {"delivered"},
    f"{SVIX_ENDPOINT}/replay-missing": set(),
    f"{SVIX_ENDPOINT}/recover": REJECTED,
    f"{SVIX_ENDPOINT}/bulk-replay": REJECTED | {"delivered"},
    "/console/dead-letters/redrive": DEAD,
    "/console/recoveries": FAILED,
    "/console/endpoints/{id}/replays?mode=listed": FAILED,
    "/console/endpoints/{id}/replays?mode=all": REJECTED | {"delivered"},
    PORTAL + "/endpoints/{id}/recover": FAILED,
    PORTAL + "/endpoints/{id}/replay": set(),
    PORTAL + "/endpoints/{id}/replay?mode=listed": FAILED,
}

# The kinds that a request resends if it names them.
NAMED_RESENDS = {
    "/v1/deliveries/{id}/redrive": ALL - {"erased"},
    "/v1/receipts/{id}/redrive": REFUSED,
    MESSAGE + "/endpoint/{endpoint}/resend": ALL - {"erased"},
    "/console/receipts/{id}/redrive": REFUSED,
    "/console/receipts/{id}/resend": ACCEPTED,  # The console has a second button, for finished deliveries.
    "/console/receipts/{id}/resend?consumer=shop": ACCEPTED | WITHDRAWN,
    PORTAL + "/deliveries/{id}/resend": ALL - {"erased"},
}


@pytest.fixture
async def site(organization):
    return await Customer.create(organization)


def count(document, field):
    path, _, wanted = field.partition("=")
    value = reduce(getitem, [int(each) if each.isdigit() else each for each in path.split(".")], document)
    if wanted:
        return str(value) == wanted
    return len(value) if isinstance(value, list) else value


async def test_lists(site):
    deliveries, wrong = await site.handler.add_all(), {}
    for row, expected in LISTS.items():
        reply = await site.call("GET", row)
        if difference := expected ^ {kind for kind, each in deliveries.items() if each.is_in(reply)}:
            wrong[row] = difference
    assert wrong == {}


async def test_export_marks_tests(site):
    deliveries = {kind: await site.handler.add(kind) for kind in ("delivered", "passed_test", "failed_test")}
    rows = map(json.loads, (await site.call("GET", "/v1/attempts/export?format=jsonl")).body.splitlines())
    marks = {row["receipt_id"]: row["test"] for row in rows}
    assert marks == {each.receipt: kind in TESTS for kind, each in deliveries.items()}


@pytest.mark.parametrize("kind", STATES)
async def test_counts(site, kind):
    site.select(await site.handler.add(kind))
    await count_changes(site.harness.database)
    wrong = []
    for row, fields in COUNTS.items():
        document = (await site.call("GET", row)).json()
        wrong += [(row, field) for field, kinds in fields.items() if count(document, field) != (kind in kinds)]
    assert wrong == []


@pytest.mark.parametrize("kind", STATES)
async def test_reports(harness, organization, team, kind):
    await team.subscribe()
    await (await Handler.create(harness)).add(kind)
    await pass_time(harness, timedelta(minutes=3))
    async with harness.health.reporting() as reporter:
        gauges = await reporter.measure()
    findings = levels(await doctor(httpx.ASGITransport(harness.app), organization.secret))
    overview = await (await Site(organization).browser("admin", organization.id)).get("/console/")
    reported = {
        "pending gauge": gauges.pending,
        "scheduled gauge": gauges.scheduled,
        "dead letter gauge": gauges.dead,
        "oldest open gauge": gauges.oldest_open_receipt_age > 0,
        "doctor's dead letters": findings.get("dead letters", "ok") != "ok",
        "doctor's endpoints": "failing endpoints" in findings,
        "overview": bool(set(overview.values("data-alert")) - {"dispatcher", "totals"}),
        "notice": len(await team.hear(60)),
    }
    assert reported == {name: kind in kinds for name, kinds in REPORTS.items()}


async def test_customer_emails(harness, organization, scene):
    # Several failing customers would look like an outage, which holds their emails.
    for uid, kinds in {"ada": ALL - REJECTED, "bob": DEAD}.items():
        await scene.configure(uid, notification_emails=[f"{uid}@example.org"])
        organization.act_in(uid)
        handler = await Handler.create(harness)
        for kind in filter(kinds.__contains__, STATES):
            await handler.add(kind)
        await harness.sql("update deliveries set due_at = due_at + interval '1 hour' where status = 'pending'")
    await pass_time(harness, timedelta(hours=2))
    assert [each.split()[0] for each in await scene.emails(0)] == ["bob"]


async def test_pull(harness, organization):
    handler = await PullHandler.create(harness)
    deliveries = await handler.add_all()
    states = {each["id"]: each["state"] for each in await harness.pages(f"{handler.path}/deliveries")}
    assert {kind: states[each.id] for kind, each in deliveries.items()} == STATES
    reply = await handler.consumer.call("receive", max=100)
    assert {kind for kind, each in deliveries.items() if each.is_in(reply)} == DUE


@pytest.mark.parametrize("row", BULK_RESENDS)
async def test_bulk_resends(site, row):
    deliveries, fields = await site.handler.add_all(), {"since": site.since}
    if row == "/console/dead-letters/redrive":
        fields = Page(await site.call("GET", row)).form("as_of")
    if row.startswith("/v1"):
        counted = (await site.call("POST", row, dry_run=True, **fields)).json()
        await site.finish_jobs()
        if job := re.search("replays|recoveries", row):
            counted = await site.admin(f"GET /v1/{job[0]}/{counted['id']}")
        count = counted["count"] + counted.get("retries", 0)
        assert (count, await site.resent(deliveries)) == (len(BULK_RESENDS[row]), set())
    await site.call("POST", row, **fields)
    await site.finish_jobs()
    assert await site.resent(deliveries) == BULK_RESENDS[row]
    await assert_consistent_through(site.harness.database)


@pytest.mark.parametrize("row", NAMED_RESENDS)
async def test_named_resends(site, row):
    deliveries = await site.handler.add_all()
    for delivery in deliveries.values():
        site.select(delivery)
        await site.call("POST", row, below=500)
    assert await site.resent(deliveries) == NAMED_RESENDS[row]
    await assert_consistent_through(site.harness.database)


async def test_every_route_that_is_named_for_deliveries_has_a_row(organization):
    reads = "deliveries|dead-letters|receipts|events|msg|attempt|export|stats|signals|groups"
    named = re.compile(rf"GET .*/({reads})|POST .*/[\w-]*(redrive|resend|recover|replay)[\w-]*")
    rows = [f"GET {each}" for each in LISTS | COUNTS] + [f"POST {each}" for each in BULK_RESENDS | NAMED_RESENDS]
    assert (
        set(filter(named.fullmatch, Site(organization).routes())) - {each.partition("?")[0] for each in rows} == set()
    )
