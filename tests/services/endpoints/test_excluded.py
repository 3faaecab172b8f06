"""`cancel_excluded` ends exactly the deliveries that a subscription excludes, and none is sent meanwhile."""

import asyncio
import os

import asyncpg
import pytest

from relay.dispatcher.maintenance.jobs import job_steps
from relay.store.db.errors import StoreUnavailable
from relay.store.endpoints import excluded
from relay.store.jobs.kinds import CANCELLATIONS
from relay.store.jobs.steps import StepFailed, failing_jobs
from relay.wording.stakes import Backlog, Count, Edit, Fates, Rules, at_stake
from tests.services.ordering.ordered_events import claim, drain
from tests.services.sources.management import authenticate, create_source, create_vendor
from tests.support.consistency import assert_consistent_through
from tests.support.credentials import bearer
from tests.support.failing import exhaust, fail
from tests.support.installation import eventually
from tests.support.producers import publish

NARROW = {"event_types": ["invoice.*"]}
CANCEL = NARROW | {"cancel_excluded": True}


@pytest.fixture(autouse=True)
async def consistent(harness, monkeypatch):
    monkeypatch.setattr(excluded, "SETTLE_SECONDS", 0)
    yield
    await assert_consistent_through(harness.database)


async def create(harness, **fields):
    return f"/v1/endpoints/{(await harness.create(name='ledger', **fields))['id']}"


async def change(harness, path, body):
    reply = await harness.send("PATCH", path, body)
    assert reply.status == 200, reply
    return reply.json()


async def states(harness):
    return [row[0] for row in await harness.sql("select delivery_state(d) from deliveries d order by d.id")]


async def test_order_holds_and_a_canceled_event_can_be_resent(harness):
    path = await create(harness, ordering="key")
    for name, event_type in (("a", "user.made"), ("b", "invoice.paid"), ("c", "user.made"), ("d", "invoice.paid")):
        await harness.post_event(event_type, idempotency_key=name, relay_ordering_key="k")

    assert (await change(harness, path, CANCEL))["state"] == "active"

    assert await drain(harness) == ["b", "d"]
    oldest = (await harness.get(f"{path}/deliveries")).json()["data"][-1]
    assert (await harness.send("POST", f"/v1/deliveries/{oldest['id']}/redrive")).status < 300
    assert await drain(harness) == ["a"]


async def test_attempt_in_flight_is_not_retried_and_a_dead_letter_is_discarded(harness):
    path = await create(harness)
    await harness.post_event("user.made")
    await exhaust(harness)
    await harness.post_event("user.made")
    in_flight = await harness.claim()
    await change(harness, path, CANCEL)
    await fail(harness, in_flight)
    assert await states(harness) == ["discarded", "canceled"]


async def test_other_endpoints_test_events_and_a_users_pause_remain(harness):
    path = await create(harness)
    await harness.create(name="audit")
    await harness.post_event("user.made")
    await harness.send("POST", f"{path}/test")
    await harness.send("POST", f"{path}/pause")
    assert (await change(harness, path, CANCEL))["state"] == "paused"
    assert sorted(await states(harness)) == ["canceled", "pending", "pending"]


@pytest.mark.parametrize(
    "narrowing", [{"channels": ["eu"]}, {"filter": {"data": {"kind": "other"}}}, {"source": "shop"}]
)
async def test_every_part_of_a_subscription_excludes(harness, narrowing):
    await create_vendor(harness, "shop")
    path = await create(harness)
    await harness.post_event()
    preview = (await harness.send("POST", f"{path}/preview", narrowing)).json()
    assert preview.get("excluded") == 1, preview
    await change(harness, path, narrowing)
    assert await states(harness) == ["pending"]
    await change(harness, path, {"cancel_excluded": True})
    assert await states(harness) == ["canceled"]


async def test_count_that_stops_early_says_what_it_checked(harness, monkeypatch):
    monkeypatch.setattr(excluded, "PAGE_SIZE", 3)
    monkeypatch.setattr(excluded, "MAX_COUNTED_PAGES", 1)
    path = await create(harness, event_types=["invoice.*", "user.*"])
    await harness.post_batch(4, "invoice.paid")

    async def stakes(**body):
        return (await harness.send("POST", f"{path}/preview", body)).json()["stakes"]

    assert await stakes(event_types=["invoice.*", "user.*", "refund.*"]) == []
    for event_types, count in ((["invoice.*"], 0), (["user.*"], 3)):
        (stake,) = await stakes(event_types=event_types)
        assert (stake["code"], stake["count"], stake["is_exact"]) == ("excluded", count, False)
        assert "oldest 3 " in stake["text"]
        assert "0 or more" not in stake["text"]


async def interrupt(harness, monkeypatch, path):
    """Save a cancellation of two pages, whose request then fails."""
    monkeypatch.setattr(excluded, "PAGE_SIZE", 2)
    await harness.post_batch(3, "user.made")
    await harness.post_event(idempotency_key="kept")

    async def lose_database(*_):
        raise StoreUnavailable("the connection was lost")

    with monkeypatch.context() as patch:
        patch.setattr(excluded.ExcludedCanceler, "catch_up", lose_database)
        assert (await harness.send("PATCH", path, CANCEL)).status == 503


async def finish(harness):
    canceler = excluded.ExcludedCanceler(harness.database)
    while await canceler.take_step():
        pass


@pytest.mark.parametrize("stop", [None, "pause", "disable"])
async def test_dispatcher_finishes_a_cancellation_and_a_resume_waits_for_it(harness, monkeypatch, stop):
    path = await create(harness, when_disabled="hold")
    if stop:
        await harness.send("POST", f"{path}/{stop}")
    await interrupt(harness, monkeypatch, path)
    assert (await harness.send("POST", f"{path}/resume")).json()["state"] == "paused"
    assert await claim(harness) == {}

    await finish(harness)

    assert (await harness.get(path)).json()["state"] == "active"
    assert await drain(harness) == ["kept"]


async def test_failed_step_is_reported_and_backs_off(harness, monkeypatch):
    path = await create(harness)
    await interrupt(harness, monkeypatch, path)
    await harness.sql("update endpoints set canceling_failures = 100")
    canceler = excluded.ExcludedCanceler(harness.database)
    async with harness.database.transaction() as holder:
        await holder.execute("select from receipts for update")
        with pytest.raises(StepFailed):
            await canceler.take_step()

    assert [job.kind for job in await failing_jobs(harness.database, 10)] == [CANCELLATIONS.name]
    assert await canceler.take_step() is None

    await harness.sql("update endpoints set canceling_due_at = now()")
    await canceler.take_step()
    assert await failing_jobs(harness.database, 10) == []
    await finish(harness)
    assert await drain(harness) == ["kept"]


async def test_step_locks_its_deliveries_before_the_endpoint(harness, monkeypatch):
    """The recorder locks them in this order when it disables an endpoint."""
    await interrupt(harness, monkeypatch, await create(harness))
    await harness.sql("update endpoints set canceling_failures = 1")
    recorder = await asyncpg.connect(harness.dsn)
    await recorder.execute("begin; select from deliveries for no key update")
    step = asyncio.create_task(excluded.ExcludedCanceler(harness.database).take_step())

    async def has_waited():
        is_blocking = "select exists (select from pg_locks where pg_backend_pid() = any (pg_blocking_pids(pid)))"
        return step.done() or await recorder.fetchval(is_blocking)

    try:
        await eventually(has_waited, 30, "the step waits for a delivery")
        assert await recorder.fetch("select id from endpoints for no key update skip locked")
    finally:
        await recorder.close()
        await asyncio.gather(step, return_exceptions=True)


async def test_first_step_waits_for_appends_under_the_old_subscription(harness, monkeypatch):
    await interrupt(harness, monkeypatch, await create(harness))
    monkeypatch.setattr(excluded, "SETTLE_SECONDS", 3600)
    await finish(harness)
    assert await states(harness) == ["pending"] * 4


async def test_endpoints_of_one_tenant_take_turns(harness, monkeypatch):
    other = f"/v1/endpoints/{(await harness.create(name='audit'))['id']}"
    await interrupt(harness, monkeypatch, await create(harness))
    monkeypatch.setattr(excluded, "PROMPT_PAGES", 0)
    await change(harness, other, CANCEL)
    canceler = excluded.ExcludedCanceler(harness.database)
    assert len({(await canceler.take_step()).endpoint_id for _ in range(2)}) == 2


async def test_pause_during_a_cancellation_remains(harness, monkeypatch):
    path = await create(harness)
    await interrupt(harness, monkeypatch, path)
    await harness.send("POST", f"{path}/pause")
    await finish(harness)
    assert (await harness.get(path)).json()["state"] == "paused"
    assert await states(harness) == ["canceled"] * 3 + ["pending"]


async def test_second_edit_cancels_more_only_on_request(harness, monkeypatch):
    path = await create(harness)
    await interrupt(harness, monkeypatch, path)
    await change(harness, path, {"description": "Unrelated"})
    narrower = {"event_types": ["invoice.voided"]}
    assert (await harness.send("PATCH", path, narrower)).status == 422
    assert (await change(harness, path, narrower | {"cancel_excluded": True}))["state"] == "active"
    assert await states(harness) == ["canceled"] * 4


async def test_recovery_waits_for_a_cancellation(harness, monkeypatch):
    path = await create(harness)
    await harness.post_event(idempotency_key="failed")
    await exhaust(harness)
    await interrupt(harness, monkeypatch, path)
    await harness.send("POST", "/v1/recoveries", {"endpoint": "ledger"})
    kinds = job_steps(harness.database, os.urandom)

    async def is_sent():
        for kind in kinds:
            await kind.take_step()
        return await states(harness) == ["pending", *["canceled"] * 3, "pending"]

    await eventually(is_sent, 30, "the dead letter is queued")


@pytest.mark.parametrize(("options", "state"), [({}, "pending"), ({"cancel_excluded": True}, "canceled")])
async def test_apply_counts_them_and_cancels_only_on_request(harness, options, state):
    endpoint = await harness.create(name="ledger")
    await harness.post_event("user.made")
    body = {"config": {"endpoints": {"ledger": NARROW | {"url": endpoint["url"]}}}, **options}
    planned = (await harness.send("POST", "/v1/config/apply", body | {"dry_run": True})).json()
    assert await states(harness) == ["pending"]
    applied = (await harness.send("POST", "/v1/config/apply", body)).json()
    assert len(applied["warnings"]) == 1
    assert (planned["warnings"], await states(harness)) == (applied["warnings"], [state])
    assert (await harness.get(f"/v1/endpoints/{endpoint['id']}")).json()["state"] == "active"


async def test_only_the_new_sources_events_are_promised_to_be_sent(harness):
    await authenticate(harness)
    billing = await create_source(harness, auth=["bearer"])
    path = await create(harness)
    await harness.post_event("invoice.paid")
    await harness.post_event("user.made")
    for event_type in ("invoice.paid", "user.made"):
        assert await publish(harness, bearer(billing["secret"]), event_type=event_type) == 202
    narrower = NARROW | {"source": "billing"}
    assert (await harness.send("POST", f"{path}/preview", narrower)).json()["excluded"] == 3

    warnings = (await change(harness, path, narrower))["warnings"]

    promised = at_stake(Edit(Rules(), Rules(), Backlog(), Fates(excluded=Count(1)), cancels=False))
    withheld = at_stake(Edit(Rules(), Rules(), Backlog(), Fates(from_other_sources=Count(2)), cancels=False))
    assert {stake.text for stake in (*promised, *withheld)} <= set(warnings)
    may_be_sent = await harness.sql("select may_receive(endpoint_id, receipt_id) from deliveries order by id")
    assert [row[0] for row in may_be_sent] == [False, False, True, True]
