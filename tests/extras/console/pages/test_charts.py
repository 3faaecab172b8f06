"""Test the charts and the health of customers, from recorded attempts to the page."""

import json
from datetime import UTC, datetime, timedelta
from html import unescape
from uuid import UUID

import pytest

from relay.app.wiring.stats_buffer import StatsBuffer
from relay.domain import ids
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.telemetry.attempt_stats import Period
from relay.domain.telemetry.events import attempts_recorded
from relay.services.parsing import parse_id
from relay.store.db.errors import StoreUnavailable
from relay.store.signals.rollup import SignalRollup
from relay.store.signals.signals import SignalStore
from tests.support.attempt_facts import attempt
from tests.support.delivery_counts import count_changes
from tests.support.organizations import create_organization
from tests.support.runtime import real_runtime

SUCCESS, RETRYABLE = OutcomeClass.SUCCESS, OutcomeClass.RETRYABLE


def recorded(tenant, endpoint, *outcomes, organization=None):
    endpoint_id = parse_id(ids.ENDPOINT, endpoint)
    attempts = [attempt(outcome=each, delivery=0.04 if each is SUCCESS else None) for each in outcomes]
    owner = {"tenant": tenant, "endpoint_id": endpoint_id, "organization": organization}
    return attempts_recorded([each._replace(**owner) for each in attempts], 0.0)


async def record(harness, tenant, endpoint, *outcomes):
    stats = StatsBuffer(SignalStore(harness.relay.database), real_runtime())
    ((parent,),) = await harness.relay.sql("select parent from tenants where id = $1", tenant)
    stats(recorded(tenant, endpoint, *outcomes, organization=parent))
    await stats.flush()


async def compact_after(harness, age):
    await harness.relay.sql("update attempt_stats set at = at - $1::text::interval", age)
    await harness.relay.sql("update recent_attempts set at = at - $1::text::interval", age)
    await harness.relay.sql("update attempt_shards set merged_before = merged_before - $1::text::interval", age)
    while await SignalRollup(harness.relay.database).compact_attempts(batch=1):
        pass


async def series(browser, path):
    """Return the values of the succeeded, failed, p50 and p95 lines."""
    markup = (await browser.get(path)).markup
    return [line for each in markup.split("data-series='")[1:] for line in json.loads(unescape(each.split("'")[0]))]


async def totals(browser, path):
    succeeded, failed, _, _ = await series(browser, path)
    return sum(succeeded), sum(failed)


async def customer_endpoints(harness, organization, *uids):
    endpoints = []
    for uid in uids:
        organization.act_in(uid)
        endpoints.append((await harness.relay.create(name=f"hook-{len(endpoints)}"))["id"])
    organization.act_in()
    return endpoints


async def test_counts_move_to_longer_intervals_and_then_expire(harness, browser):
    endpoint = (await harness.relay.create())["id"]
    for age in ("31 days", "1 day", "2 hours", "0"):
        for _ in range(2):
            await record(harness, "acct_default", endpoint, SUCCESS, SUCCESS, RETRYABLE, OutcomeClass.DEFERRED)
        await compact_after(harness, age)

    for path in ("/console/", f"/console/endpoints/{endpoint}"):
        found = [await totals(browser, f"{path}?range={each}") for each in ("1h", "24h", "30d")]
        assert found == [(4, 2), (8, 4), (12, 6)]
    rows = await harness.relay.sql("select seconds, sum(attempts)::integer from attempt_stats group by 1 order by 1")
    assert [tuple(each) for each in rows] == [(60, 6), (3600, 12), (86_400, 12)]
    _, _, p50, _ = await series(browser, "/console/?range=30d")
    assert len(p50) == 30
    assert max(each or 0 for each in p50) == pytest.approx(20, rel=0.26)
    assert (await browser.get("/console/?range=1y")).status == 400


async def test_counts_that_are_both_recent_and_merged_are_shown_once(harness, browser):
    endpoint = (await harness.relay.create())["id"]
    for age in ("10 minutes", "10 minutes", "0"):
        await record(harness, "acct_default", endpoint, SUCCESS, RETRYABLE)
        await compact_after(harness, age)

    assert (await harness.relay.sql("select sum(attempts) from attempt_stats where seconds = 3600"))[0][0] == 4
    for each in ("1h", "24h", "30d"):
        assert await totals(browser, f"/console/endpoints/{endpoint}?range={each}") == (3, 3)


async def test_counts_survive_a_failed_write(harness, browser, monkeypatch):
    async def unavailable(_):
        raise StoreUnavailable("away")

    store = SignalStore(harness.relay.database)
    stats = StatsBuffer(store, real_runtime())
    stats(recorded("acct_default", (await harness.relay.create())["id"], SUCCESS, RETRYABLE))
    with monkeypatch.context() as patch:
        patch.setattr(store.attempts, "add", unavailable)
        with pytest.raises(StoreUnavailable):
            await stats.flush()
    await stats.flush()
    await stats.flush()
    assert await totals(browser, "/console/") == (1, 1)


async def test_organization_sees_its_customers_and_a_customer_only_itself(harness, browser):
    foreign = (await harness.relay.create())["id"]
    organization = await create_organization(harness.relay)
    first, second, bobs = await customer_endpoints(harness, organization, "ada", "ada", "bob")
    ada, bob = organization.customers["ada"], organization.customers["bob"]
    for tenant, endpoint in ((ada, first), (ada, second), (bob, bobs), ("acct_default", foreign)):
        await record(harness, tenant, endpoint, SUCCESS, RETRYABLE)
    await browser.sign_in(organization.secret)
    assert await totals(browser, "/console/") == (3, 3)
    assert await totals(browser, "/console/?tenant=ada") == (2, 2)
    assert await totals(browser, f"/console/endpoints/{first}?tenant=ada") == (1, 1)

    assert (await harness.relay.send("DELETE", f"/v1/tenants/{bob}")).status in {202, 204}
    await record(harness, bob, bobs, SUCCESS)
    await compact_after(harness, "2 hours")
    assert await totals(browser, "/console/?range=24h&tenant=ada") == (2, 2)
    assert await harness.relay.sql("select from recent_attempts") == []
    while not (await harness.relay.sql("select purge_customer($1, 100)", bob))[0][0]:
        pass
    assert await harness.relay.sql("select from attempt_stats where tenant = $1", bob) == []


async def test_endpoints_that_share_a_row_keep_their_own_counts(harness):
    organization = await create_organization(harness.relay)
    (endpoint,) = await customer_endpoints(harness, organization, "ada")
    ada = organization.customers["ada"]
    ((parent,),) = await harness.relay.sql("select parent from tenants where id = $1", ada)
    endpoint_id = parse_id(ids.ENDPOINT, endpoint)
    neighbor = ids.write(ids.ENDPOINT, UUID(int=endpoint_id.int ^ 256))
    store = SignalStore(harness.relay.database)
    stats = StatsBuffer(store, real_runtime())
    stats(recorded(organization.customers["bob"], neighbor, SUCCESS, RETRYABLE, organization=parent))
    stats(recorded(ada, endpoint, SUCCESS, SUCCESS, SUCCESS, RETRYABLE, organization=parent))
    await stats.flush()
    assert len(await harness.relay.sql("select from recent_attempts")) == 1

    for age, acks in (("0", 0), ("40 seconds", 3), ("10 minutes", 0), ("2 hours", 0)):
        await compact_after(harness, age)
        counts = (await store.attempts.read(ada, endpoint_id, Period.DAY)).values()
        assert (sum(each.attempts for each in counts), sum(each.failed for each in counts)) == (4, 1)
        assert (await store.read(ada)).acked_per_second * 60 == pytest.approx(acks)


@pytest.mark.parametrize("small", [0, 3], ids=["large organization", "small organization"])
async def test_failing_customers_are_listed_first_and_once(harness, browser, monkeypatch, small):
    monkeypatch.setattr("relay.store.auth.small_organizations.MAX_CUSTOMERS", small)
    other = await create_organization(harness.relay, "acct_other", ("zed",))
    failing = await customer_endpoints(harness, other, "zed")
    organization = await create_organization(harness.relay)
    failing += await customer_endpoints(harness, organization, "cyd", "bob", "cyd")
    for endpoint in failing:
        await harness.relay.sql(
            "update endpoint_state set failing_since = now() where endpoint_id = $1", parse_id(ids.ENDPOINT, endpoint)
        )
    await browser.sign_in(organization.secret)

    async def listed(path):
        return (await browser.get(path)).texts('class="below mono quiet"')

    assert await listed("/console/customers/failing") == ["cyd", "bob"]
    assert await listed("/console/customers") == ["cyd", "bob", "ada"]
    assert await listed("/console/customers?search=CY") == ["cyd"]
    assert (await browser.get("/console/customers?search=%00")).status == 400
    assert (await browser.get("/console/customers/failing?from=x")).status == 400

    await browser.sign_in((await harness.relay.credentials.key(tenant=organization.customers["ada"])).secret)
    assert await listed("/console/customers/failing") == []
    assert await listed("/console/customers") == ["ada"]


async def test_last_month_is_the_previous_calendar_month(harness, browser):
    organization = await create_organization(harness.relay)
    await browser.sign_in(organization.secret)
    await count_changes(harness.relay.database)
    until = datetime.now(UTC).date().replace(day=1)
    since = (until - timedelta(days=1)).replace(day=1)
    for path in ("/console/", "/console/customers"):
        assert "range=last-month" in (await browser.get(f"{path}?range=24h")).markup
        times = (await browser.get(f"{path}?range=last-month")).values("datetime")
        assert [time[:13] for time in times[:2]] == [f"{since}T00", f"{until}T00"]
        assert "data-partial-month" not in (await browser.get(f"{path}?range=last-month")).markup
    await harness.relay.sql("delete from counted_hours where hour >= $1::date - 2", until)
    for path in ("/console/", "/console/customers"):
        assert "data-partial-month" in (await browser.get(f"{path}?range=last-month")).markup


async def test_overview_and_customers_show_shares_rounded_down(harness, browser):
    organization = await create_organization(harness.relay)
    organization.act_in("ada")
    endpoint = (await harness.relay.create(when_disabled="skip"))["id"]
    await harness.relay.post_batch(1)
    for _ in range(2):
        await harness.relay.attempt(DeliveryTransition.ACK, SUCCESS)
        await harness.relay.post_batch(1)
    assert (await harness.relay.send("POST", f"/v1/endpoints/{endpoint}/disable")).status == 200
    await browser.sign_in(organization.secret)
    assert "data-uncounted" in (await browser.get("/console/?range=24h")).markup

    await count_changes(harness.relay.database)
    for path in ("/console/?range=24h", "/console/?range=30d", "/console/customers", "/console/customers?range=30d"):
        markup = (await browser.get(path)).markup
        assert "66.6%" in markup
        assert "data-skipping" in markup
    assert "66.6%" not in (await browser.get("/console/?range=30d&tenant=bob")).markup
    assert (await browser.get("/console/customers?range=1y")).status == 400


async def test_customers_page_judges_nobody_by_its_counts(harness, browser):
    organization = await create_organization(harness.relay)
    organization.act_in("ada")
    await harness.relay.create()
    await browser.sign_in(organization.secret)
    await harness.relay.post_batch(2)
    await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    await count_changes(harness.relay.database)
    page = await browser.get("/console/customers")
    assert "50.0%" in page.text
    assert "good" not in page.states
