"""A gateway counts each event that it fails to store, unless the vendor retries for hours."""

import asyncio
import json
import time
from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.auth.vendor_sources import Dropped
from relay.domain.notices.changes import Memory, review
from relay.domain.notices.losses import SETTLE_TIME
from relay.domain.notices.problems import Observer
from relay.domain.vendors.providers import PROVIDERS
from relay.gateway.ingest.vendors.large_bodies import LARGE_BYTES, UploadLimits
from relay.store.notices.problems import ProblemStore
from tests.gateway.ingest.harness import TENANT, Harness
from tests.gateway.ingest.vendors.sender import ORIGIN, Vendor
from tests.store.timeouts import DEADLINE
from tests.support.asgi import call
from tests.support.every_vendor import secret_of, vendor_request
from tests.support.notices import pass_time
from tests.support.servers.faulty_proxy import FaultyProxy

RETRY_FOR_HOURS = {
    *("chargebee", "clerk", "easypost", "hubspot", "linear", "meta", "mux", "openai", "paddle", "pagerduty"),
    *("razorpay", "resend", "segment", "sendgrid", "shopify", "square", "stripe", "tailscale", "workos"),
}


async def losses(vendor):
    await vendor.harness.gateway.activity.finish(DEADLINE)
    ((stored,),) = await vendor.harness.sql("select losses from sources where id = $1", vendor.id)
    return json.loads(stored or "[]")


async def counts(vendor):
    return [loss["count"] for loss in await losses(vendor)]


async def send(vendor, seed):
    request = vendor_request(vendor.provider, ORIGIN + vendor.path, int(time.time()), seed)
    path = request.url.removeprefix(ORIGIN)
    return (await call(vendor.app, "POST", path, headers=request.headers.items(), body=request.body)).status


def test_a_provider_without_a_notice_states_its_schedule():
    assert [name for name, each in PROVIDERS.items() if each.retries_for_hours and not each.retries] == []


async def test_outage_brings_a_notice_unless_the_provider_retries_for_hours(database_pools):
    async with FaultyProxy(database_pools.dsn) as proxy, Harness.start(proxy.dsn) as harness:
        vendors = [await Vendor.create(harness, name, has_secret=False) for name in PROVIDERS]
        await harness.subscribe(*(f"{name}.*" for name in PROVIDERS))
        signing = [vendor for vendor in vendors if vendor.provider != "token"]
        for vendor in signing:
            await vendor.store.change(vendor.id, {}, Secret(secret_of(vendor.provider, "first")))
        await harness.gateway.credential_cache.latest()
        proxy.go_down()
        forged = [send(vendor, "forged") for vendor in signing]
        statuses = await asyncio.gather(*(send(vendor, "first") for vendor in vendors), *forged)
        proxy.come_up()
        assert set(statuses) == {503}
        for vendor in vendors:
            assert await send(vendor, "first") in (200, 204)
        await harness.gateway.activity.finish(DEADLINE)
        tenants = await ProblemStore(harness.database).watch({TENANT: [vendor.id for vendor in vendors]})
    now = datetime.now(UTC) + SETTLE_TIME
    findings = list(Observer(Memory(), timedelta(), now, now).check_tenant(tenants[TENANT]))
    items = review(findings, Memory(), now).items
    reported = {item.finding.subject.provider: (item.kind, item.finding.problem.dropped.count) for item in items}
    assert reported == dict.fromkeys(PROVIDERS.keys() - RETRY_FOR_HOURS, ("events_lost", 1))


@pytest.mark.parametrize("condition", ["disk_full", "read_only_sql_transaction", "undefined_table"])
async def test_failed_append_is_counted(harness, condition):
    vendor = await Vendor.create(harness, "github")
    await harness.sql(f"create function fail() returns trigger language plpgsql as 'begin raise {condition}; end'")
    await harness.sql("create trigger fail before insert on receipts execute function fail()")
    assert (await vendor.send()).status >= 500
    assert await counts(vendor) == [1]


async def test_request_during_a_shutdown_is_counted(harness):
    vendor = await Vendor.create(harness, "github")
    await harness.gateway.appender.drain(DEADLINE)
    assert (await vendor.send()).json()["code"] == "draining"
    assert await counts(vendor) == [1]


async def test_request_that_the_server_cuts_off_is_counted(harness):
    vendor = await Vendor.create(harness, "github")
    reading = asyncio.Event()

    async def receive():
        reading.set()
        await asyncio.Future()

    async def stalled(scope, _receive, respond):
        await vendor.app(scope, receive, respond)

    headers = [("x-hub-signature-256", "sha256=00")]
    sending = asyncio.create_task(call(stalled, "POST", vendor.path, headers=headers, body=[b"{", b"}"]))
    await asyncio.wait_for(reading.wait(), DEADLINE)
    sending.cancel()
    await asyncio.wait([sending], timeout=DEADLINE)
    assert await counts(vendor) == [1]


@pytest.mark.parametrize("gateway_options", [{"uploads": UploadLimits(spool_bytes=1)}])
async def test_unread_request_is_counted_if_it_is_signed(harness):
    vendor, body = await Vendor.create(harness, "github"), bytes(2 * LARGE_BYTES)
    await vendor.store.change(vendor.id, {"max_payload_bytes": len(body)}, None)
    assert (await call(vendor.app, "POST", vendor.path, body=[body[:5], body[5:]])).status == 503
    assert (await vendor.send(body)).status == 503
    assert await counts(vendor) == [1]


@pytest.mark.parametrize("gateway_options", [{"uploads": UploadLimits(spool_bytes=1)}])
async def test_unread_request_to_a_secret_url_is_counted(harness):
    vendor, body = await Vendor.create(harness, "token"), bytes(2 * LARGE_BYTES)
    await vendor.store.change(vendor.id, {"max_payload_bytes": len(body)}, None)
    assert (await vendor.send(body)).status == 503
    assert await counts(vendor) == [1]


async def test_counts_of_two_gateways_are_one_loss_even_if_writes_are_repeated(harness):
    vendor, now, minute = await Vendor.create(harness, "github"), datetime.now(UTC), timedelta(minutes=1)
    first, other = Dropped(1, now - minute, now, "a", 1), Dropped(3, now - 2 * minute, now - minute, "b", 10)
    for dropped in (first, first.plus(Dropped(1, now, now, "a", 2)), other, other, first):
        await harness.credentials.sources.record_activity([(vendor.id, dropped)])
    (loss,) = await losses(vendor)
    assert loss["count"] == 5
    assert [datetime.fromisoformat(loss[end]) for end in ("since", "until")] == [now - 2 * minute, now]


async def test_stored_losses_are_bounded_in_number_and_age(harness):
    vendor, now = await Vendor.create(harness, "github"), datetime.now(UTC)
    writes = ([(vendor.id, Dropped(1, now, now, "a", total))] for total in range(1, 5))
    await harness.credentials.sources.record_activity(next(writes))
    await harness.sql("update sources set losses = to_jsonb(array_fill(losses -> 0, '{49}')) where id = $1", vendor.id)
    for days, expected in ((1, [1] * 50), (1, [1] * 49 + [2]), (6, [2, 1])):
        await pass_time(harness, timedelta(days=days))
        await harness.credentials.sources.record_activity(next(writes))
        assert await counts(vendor) == expected
