"""A period that reaches past retention says so, through the API, the commands and the pages."""

import asyncio
from datetime import UTC, datetime, timedelta

import pytest

from relay.domain import ids
from relay.store.maintenance.retention import Retention
from tests.cli.conftest import Shell
from tests.extras.portal.customer import BASE, customer
from tests.services.resending.replays import finish, start
from tests.store.maintenance.retention import run_retention
from tests.support.failing import succeed
from tests.support.organizations import create_organization
from tests.support.partitions import backdate
from tests.web.server.serving import served

WARNING = "data-warning"


def days_ago(days):
    return (datetime.now(UTC) - timedelta(days=days)).date()


async def deliver_old_event(relay, days):
    endpoint = await relay.create(name="ledger")
    receipt = (await relay.post_event())["receipt_id"]
    await succeed(relay)
    await backdate(relay.database, [ids.parse(ids.RECEIPT, receipt)], days)
    return endpoint


async def prune_a_day(relay):
    """Have retention remove an event of 40 days ago. Return its endpoint."""
    endpoint = await deliver_old_event(relay, 40)
    assert sum(gone for _, gone, _ in await run_retention(Retention(relay.database))) == 1
    return endpoint


async def api_warnings(relay, endpoint, since):
    """Return the warnings of a list, a search, a replay's count and an export."""
    replay = await start(relay, endpoint, since=str(since), dry_run=True)
    paths = (f"/v1/receipts?since={since}", f"/v1/receipts?search=paid&since={since}", replay)
    export = await relay.get(f"/v1/attempts/export?since={since}")
    assert export.status == 200
    header = export.headers.get("relay-warning")
    return [*[(await relay.get(path)).json()["warnings"] for path in paths], [header] if header else []]


async def test_new_installation_has_no_warning(harness):
    assert await api_warnings(harness.relay, await harness.relay.create(), days_ago(400)) == [[]] * 4


async def test_api_warns_up_to_the_end_of_the_newest_pruned_day(harness):
    endpoint = await prune_a_day(harness.relay)
    *of_events, of_attempts = await api_warnings(harness.relay, endpoint, f"{days_ago(40)}T23:59:00Z")
    assert [str(days_ago(39)) in warning for (warning,) in of_events] == [True] * 3
    assert len(of_attempts) == 1
    assert (await api_warnings(harness.relay, endpoint, days_ago(39)))[:3] == [[]] * 3
    assert await api_warnings(harness.relay, endpoint, days_ago(0)) == [[]] * 4


async def test_attempts_that_expire_before_their_events_warn_only_in_an_export(harness):
    endpoint = await deliver_old_event(harness.relay, 10)
    bounds = f"from ('{days_ago(10)}Z') to ('{days_ago(9)}Z')"
    await harness.relay.sql(f"create table old_attempts partition of delivery_attempts for values {bounds}")
    assert await api_warnings(harness.relay, endpoint, days_ago(12)) == [[]] * 4
    await finish(harness.relay)
    await harness.relay.sql("select drop_oldest_day('delivery_attempts', 5)")
    assert [len(each) for each in await api_warnings(harness.relay, endpoint, days_ago(12))] == [0, 0, 0, 1]


async def test_request_without_a_start_does_not_read_the_horizon(harness, monkeypatch):
    endpoint = await prune_a_day(harness.relay)
    failed = await start(harness.relay, endpoint, "failed", since=ids.EPOCH.isoformat())
    assert (await harness.relay.get(failed)).json()["warnings"] == []
    monkeypatch.delattr("relay.services.retention.read_horizon")
    assert (await harness.relay.get("/v1/receipts")).json()["warnings"] == []
    export = await harness.relay.get("/v1/attempts/export")
    assert (export.status, export.headers.get("relay-warning")) == (200, None)


async def test_console_and_portal_warn(harness, browser):
    organization = await create_organization(harness.relay)
    organization.act_in("ada")
    endpoint = await prune_a_day(harness.relay)
    await harness.relay.send("PATCH", f"/v1/endpoints/{endpoint['id']}", {"event_types": ["order.*"]})
    ada = await customer(organization, "ada")
    await browser.sign_in(organization.secret)

    for since, warns in ((days_ago(45), True), (days_ago(0), False)):
        replay = (await start(harness.relay, endpoint, since=str(since), dry_run=True)).removeprefix("/v1")
        export = f"/export?format=csv&since={since}"
        console = (f"/events?since={since}", f"/events?q=paid&since={since}", f"{replay}?tenant=ada", export)
        pages = [await browser.get(f"/console{path}") for path in console]
        pages += [await ada.open("GET", f"{BASE}{path}") for path in (f"/deliveries?since={since}", replay, export)]
        assert [WARNING in page.markup for page in pages] == [warns] * 7
        assert [page.status for page in pages] == [200] * 6 + [422 if warns else 200]

    export = f"/export?format=csv&since={days_ago(45)}"
    assert (await browser.get(f"/console{export}")).form("since")["warned"] == "yes"
    # More downloads than the tenant has slots, because a warning must release its slot.
    for _ in range(3):
        assert (await browser.get(f"/console{export}")).status == 200
        assert (await ada.open("GET", f"{BASE}{export}")).status == 422
    assert "receipt_id," in (await browser.get(f"/console{export}&warned=yes")).markup
    assert "receipt_id," in (await ada.open("GET", f"{BASE}{export}&warned=yes")).markup


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    ["events list", "admin export-attempts", "events resend --status missing --endpoint ledger --dry-run --no-wait"],
)
async def test_command_warns_on_stderr_and_succeeds(harness, command):
    await prune_a_day(harness.relay)
    key = (await harness.relay.credentials.key("admin")).secret
    async with served(harness.relay.app) as server:
        shell = Shell(RELAY_URL=server.url, RELAY_API_KEY=key)
        done = await asyncio.to_thread(shell.spawn, *command.split(), "--since", "45d")
    assert (done.returncode, done.stderr.count(b"Warning:")) == (0, 1)
