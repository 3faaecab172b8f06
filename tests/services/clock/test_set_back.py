"""After the clock is set back, each wait keeps its remaining length."""

import asyncio
import os
from datetime import timedelta

import pytest

from relay.domain import ids
from relay.domain.auth.audit import AuditActor
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.store.db.filters import DeadLetterFilter
from relay.store.dead_letters.jobs import BulkJob, BulkJobStore, BulkSteps
from relay.store.maintenance.clock import ClockWatch
from relay.store.queue.acks import AckStore
from relay.store.search.index import IdRange, WordIndex, likely_ranges
from tests.services.endpoints.editing import destination
from tests.services.resending.recoveries import outage as stage_outage
from tests.services.resending.recoveries import recover, state
from tests.services.resending.replays import pending, replay
from tests.services.sources.links import SECRET, post
from tests.services.sources.management import SOURCES, authenticate, create_source
from tests.store.harness import TENANT, new_id
from tests.support.pull import Consumer

HOUR = 3600
BUSY_FOR_AN_HOUR = SendResult(503, headers=(("retry-after", "3000"),))  # Jitter adds ten minutes to the retry.
THROTTLED_FOR_AN_HOUR = BUSY_FOR_AN_HOUR._replace(status_code=429)


@pytest.fixture(autouse=True)
def nine_hours_ahead(sim):
    sim.skip_to(9)


async def start_process(sim, emit=lambda _event: None):
    watch = ClockWatch(sim.harness.database, emit)
    await watch.observe(await sim.harness.health.current_time())
    return watch


async def set_back(sim, hours=9):
    await start_process(sim)
    sim.skip_to(sim.hour - hours)


async def shift(sim, emit=lambda _event: None):
    watch = await start_process(sim, emit)
    while await watch.shift(batch=100):
        pass


async def correct(sim, hours=9):
    await set_back(sim, hours)
    await shift(sim)


async def minutes_until(sim, column="due_at", table="deliveries"):
    """Return the future times in a column, rounded to five minutes."""
    rows = await sim.harness.sql(f"select {column} - now() from {table} where {column} > now() order by 1")  # noqa: S608 - fixed names
    return [5 * round(wait / timedelta(minutes=5)) for (wait,) in rows]


async def add_retries(sim, count):
    for _ in range(count):
        await sim.post("bad")
        await sim.wait()


@pytest.fixture
async def app(sim):
    await sim.add_app()
    sim.app.bad_status = BUSY_FOR_AN_HOUR
    return sim.app


@pytest.mark.parametrize(("hours", "ordering"), [(0.2, "none"), (9, "endpoint"), (365 * 24, "none")])
async def test_backlog_goes_on(sim, hours, ordering):
    sim.skip_to(hours)
    await sim.add_app(ordering=ordering)
    await sim.post()
    await sim.wait()
    await sim.harness.post_batch(5)
    await sim.harness.sql("select from advance_order_keys(100, '')")
    await correct(sim, hours)
    await sim.post()
    await sim.wait(1)
    assert await sim.app.outcomes() == {"delivered": 7}


@pytest.mark.parametrize("outage", [ErrorClass.CONNECT_REFUSED, 429])
async def test_blocked_endpoint_goes_on(sim, app, outage):
    app.outage = outage
    await sim.harness.post_batch(10)
    await sim.wait()
    app.outage = None
    await correct(sim)
    await sim.post()
    await sim.wait(2, 2)
    assert await app.outcomes() == {"delivered": 11}


@pytest.mark.usefixtures("app")
async def test_small_step_is_ignored(sim):
    await add_retries(sim, 1)
    await correct(sim, 4.5 / 60)
    assert await minutes_until(sim) == [65]


@pytest.mark.usefixtures("app")
async def test_several_processes_shift_once(sim):
    await add_retries(sim, 2)
    await sim.wait(20)
    await set_back(sim, 0.25)
    steps = []
    await asyncio.gather(*(shift(sim, steps.append) for _ in range(3)))
    assert len(steps) == 1
    assert await minutes_until(sim) == [40, 40]


@pytest.mark.usefixtures("app")
@pytest.mark.parametrize("second_step", [0, 0.25, 5])
async def test_interrupted_shift_continues(sim, second_step):
    await add_retries(sim, 3)
    await set_back(sim, 0.5)
    crashing = await start_process(sim)
    while await minutes_until(sim) != [60, 90, 90]:
        assert await crashing.shift(batch=1)
    await add_retries(sim, 1)
    await correct(sim, second_step)
    assert await minutes_until(sim) == [60] * 4


@pytest.mark.usefixtures("app")
async def test_locked_delivery_is_not_skipped(sim):
    await add_retries(sim, 1)
    await set_back(sim)
    watch = await start_process(sim)
    async with sim.harness.database.transaction() as connection:
        await connection.execute("select from deliveries for update")
        before, progress = None, []
        while progress != before:
            assert await watch.shift()
            before, progress = progress, await sim.harness.sql("select * from clock_periods order by number")
    await shift(sim)
    assert await minutes_until(sim) == [60]


@pytest.mark.parametrize("moment", ["before the claim", "during the attempt", "after the attempt"])
async def test_retry_after_keeps_its_length(sim, app, moment):
    app.outage = THROTTLED_FOR_AN_HOUR
    if moment == "before the claim":
        await set_back(sim)
    await sim.post()
    claimed = await sim.harness.claim()
    if moment == "during the attempt":
        await set_back(sim)
    await sim.harness.queue.record([app.attempt(claimed)])
    if moment == "after the attempt":
        await set_back(sim)
    await shift(sim)
    assert await minutes_until(sim) == [60]
    assert await minutes_until(sim, "held_until", "endpoint_state") == [50]


@pytest.mark.usefixtures("app")
async def test_lease_of_a_dead_process_ends_on_time(sim):
    await sim.post()
    await sim.harness.claim()
    await correct(sim)
    assert await sim.harness.queue.reap(batch=10) == 0
    await sim.wait(2)
    assert await sim.harness.queue.reap(batch=10) == 1


async def test_pull_consumer_keeps_its_leases(sim):
    consumer = await Consumer.create(sim.harness)
    await sim.harness.post_batch(2)
    extended, _ = await consumer.receive(visibility_seconds=600)
    await sim.post()
    await set_back(sim)
    await consumer.settle("extend", extended, visibility_seconds=1800)
    await sim.post()
    assert len(await consumer.receive(visibility_seconds=1200)) == 1
    await shift(sim)
    assert await minutes_until(sim, "lease_until") == [10, 20, 40]
    assert len(await consumer.receive()) == 1


@pytest.mark.parametrize("options", [{}, {"ordering": "key", "latest_only": True}])
async def test_scheduled_event_is_not_early_but_a_delay_moves(sim, options):
    await sim.add_app(delay_seconds=1800, **options)
    deliver_at = sim.clock.runtime().now() + timedelta(hours=1)
    await sim.harness.post_event(relay_deliver_at=deliver_at.isoformat())
    await sim.post()
    await sim.wait(10)
    await set_back(sim)
    await sim.harness.post_event()
    await shift(sim)
    assert await minutes_until(sim, "scheduled_for") == [20, 30, 590]
    await sim.wait(15)
    assert await sim.app.outcomes() == {"pending": 3}
    await sim.wait(570)
    assert await sim.app.outcomes() == {"delivered": 2, "pending": 1}
    await sim.wait(10)
    assert await sim.app.outcomes() == {"delivered": 3}


@pytest.mark.usefixtures("app")
async def test_job_goes_on(sim):
    await sim.harness.sql("insert into order_changes (endpoint_id, tenant) select id, tenant from endpoints")
    await correct(sim)
    await sim.wait(1)
    assert await sim.harness.sql("select from order_changes where next_step_at <= now()")


async def test_notices_go_on(sim, app):
    await sim.start()
    app.outage = ErrorClass.CONNECT_REFUSED
    await sim.harness.post_batch(3)
    await sim.wait(5, 10, 10, 60)
    assert [notice.kind for notice in sim.heard["team"]] == ["endpoint_failing"]
    await correct(sim)
    assert await sim.harness.sql(
        "select from email_recipients, jsonb_path_query(memory, '$.reports.*.sent_at') sent"
        " where (sent #>> '{}')::timestamptz < now() + interval '5 minutes'"
    )
    app.outage = None
    await sim.wait(3, 2)
    assert [notice.kind for notice in sim.heard["team"]] == ["endpoint_failing", "endpoint_recovered"]


async def test_dead_letter_with_a_future_time_is_reported_and_resent(sim, app):
    await sim.start()
    app.bad_status = 400
    await add_retries(sim, 1)
    await correct(sim)
    await sim.wait(1, 61)
    assert [notice.kind for notice in sim.heard["team"]] == ["dead_letters"]
    app.bad_status = 200
    await sim.call("POST", "/v1/dead-letters/redrive", {})
    await sim.wait(1)
    assert await app.outcomes() == {"delivered": 3}  # With the two notices.


@pytest.mark.parametrize("is_resumed", [False, True])
@pytest.mark.parametrize("hours_later", [0, 12])
async def test_recovery_includes_the_events_of_both_clocks(sim, is_resumed, hours_later):
    endpoint, _ = await stage_outage(sim.harness, skipped=2)
    await correct(sim)
    await sim.post()
    if is_resumed:
        await sim.call("POST", f"/v1/endpoints/{endpoint['id']}/resume")
    sim.skip_to(hours_later)
    shown = await recover(sim.harness)
    assert shown["count"] == 4


async def test_prune_keeps_an_endpoint_whose_backlog_has_future_times(sim):
    endpoint = await sim.harness.create()
    await sim.call("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    await sim.post()
    await correct(sim)
    reply = await sim.harness.send("POST", "/v1/config/apply", {"config": {"endpoints": {}}, "prune": True})
    assert reply.status == 422


async def test_recovery_includes_a_resend_that_failed(sim, app):
    app.bad_status = 400
    await add_retries(sim, 1)
    await sim.call("POST", "/v1/dead-letters/redrive", {})
    await sim.wait(1)
    await correct(sim)
    assert (await recover(sim.harness))["redriven"] == 1


async def test_replay_ends_at_the_last_event_or_at_the_chosen_time(sim):
    await sim.post()
    await correct(sim)
    await sim.post()
    endpoint = await sim.harness.create()
    until = sim.clock.runtime().now() + timedelta(hours=1)
    assert await replay(sim.harness, endpoint, until=until.isoformat(), dry_run=True) == 1
    assert await replay(sim.harness, endpoint) == 2


@pytest.mark.usefixtures("app")
async def test_export_includes_attempts_with_future_times(sim):
    event = await sim.harness.post_event()
    await sim.wait()
    await correct(sim)
    assert event["receipt_id"].encode() in (await sim.harness.get("/v1/attempts/export")).body


@pytest.mark.parametrize("action", ["redrive", "discard"])
async def test_confirmed_bulk_action_covers_the_counted_dead_letters(sim, action):
    await add_dead_letters(sim)
    await correct(sim)
    counted = await sim.call("POST", f"/v1/dead-letters/{action}", {"type": "order.*", "dry_run": True})
    done = await sim.call("POST", f"/v1/dead-letters/{action}", {"type": "order.*", "until": counted["as_of"]})
    assert (counted["count"], done["count"]) == (2, 2)


async def add_dead_letters(sim):
    """Add an unrouted event and a dead delivery."""
    await sim.post()
    await sim.add_app()
    sim.app.bad_status = 400
    await add_retries(sim, 1)


async def dead_letters(sim):
    return (await sim.harness.get("/v1/dead-letters")).json()["data"]


async def test_bulk_job_resends_dead_letters_with_future_times(sim):
    await add_dead_letters(sim)
    await correct(sim)
    assert len(await dead_letters(sim)) == 2
    job = BulkJob(new_id(), is_discard=False, filters=DeadLetterFilter(), total=2)
    await BulkJobStore(sim.harness.database).start(TENANT, job, AuditActor("test", TENANT, new_id()))
    while await BulkSteps(sim.harness.database, entropy=os.urandom, batch=1).take_step():
        pass
    assert await dead_letters(sim) == []


async def fall_behind_briefly(sim, hours=8):
    await correct(sim, hours)
    sim.skip_to(sim.hour + hours)


def two_hours_ago(sim):
    return (sim.clock.runtime().now() - timedelta(hours=2)).isoformat()


@pytest.mark.parametrize("hours", [8, 200 * 24])
async def test_clock_that_was_behind_does_not_age_dead_letters(sim, hours):
    await add_dead_letters(sim)
    before = await dead_letters(sim)
    await fall_behind_briefly(sim, hours)
    await sim.harness.sql("select expire_dead_letters(p_batch => 10, p_days => 90)")
    assert await dead_letters(sim) == before
    assert (await recover(sim.harness, since=two_hours_ago(sim)))["redriven"] == 1


@pytest.mark.parametrize("days", [10, 200])
async def test_dead_letters_from_a_clock_that_was_behind_get_their_full_retention(sim, days):
    await correct(sim, days * 24)
    await add_dead_letters(sim)
    corrected = sim.hour + days * 24
    for age, expected in ((0, 2), (89, 2), (91, 0)):
        sim.skip_to(corrected + age * 24)
        await sim.harness.sql("select expire_dead_letters(p_batch => 10, p_days => 90)")
        assert len(await dead_letters(sim)) == expected


async def test_clock_that_was_behind_does_not_hide_an_outage(sim):
    endpoint, _ = await stage_outage(sim.harness, skipped=2)
    await sim.call("POST", f"/v1/endpoints/{endpoint['id']}/resume")
    await fall_behind_briefly(sim)
    shown = await recover(sim.harness, since=two_hours_ago(sim))
    assert shown["count"] == 3


async def test_clock_that_was_behind_does_not_shorten_the_maximum_age(sim):
    endpoint = await sim.harness.create(delay_seconds=60, max_age_seconds=HOUR)
    await sim.call("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    await sim.post()
    await fall_behind_briefly(sim)
    await sim.wait(50)
    assert await dead_letters(sim) == []
    await sim.wait(15)
    assert len(await dead_letters(sim)) == 1


async def test_clock_that_was_behind_does_not_shorten_an_ack_deadline(sim):
    await sim.add_app(ack="explicit")
    await sim.post()
    await sim.harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
    await fall_behind_briefly(sim)
    for minutes, expected in ((50, 0), (15, 1)):
        await sim.wait(minutes)
        await AckStore(sim.harness.database).reconcile(batch=10, deadline_seconds=HOUR, max_generations=1)
        assert len(await dead_letters(sim)) == expected


async def test_clock_that_was_behind_does_not_disable_an_endpoint_early(sim):
    app = await sim.add_app(disable_after_seconds=HOUR)
    (endpoint,) = (await sim.harness.get("/v1/endpoints")).json()["data"]
    app.outage = ErrorClass.CONNECT_REFUSED
    await add_retries(sim, 1)
    await fall_behind_briefly(sim)
    await sim.wait(10, 1)
    assert await state(sim.harness, endpoint) == "active"
    await sim.wait(60, 1)
    assert await state(sim.harness, endpoint) == "disabled"


async def test_search_finds_new_events_in_a_range_that_was_indexed(sim):
    index = WordIndex(sim.harness.database, block_events=1)
    for hour in (-1, 9):
        sim.skip_to(hour)
        await sim.post()
        while lease := await index.claim(sim.clock.runtime().now() + timedelta(minutes=1)):
            await index.save(lease, await index.read(lease))
    await correct(sim)
    event = await sim.harness.post_event("order.needle")
    receipt = ids.parse(ids.RECEIPT, event["receipt_id"])
    within = IdRange(*ids.delivery_range(receipt))
    async with sim.harness.database.transaction() as connection:
        ranges, _ = await likely_ranges(connection, [b"needle"], [], within)
    assert ranges == [within]
    assert await sim.harness.count("search_blocks") == 1


async def test_idempotency_key_still_finds_its_event(sim):
    first = await sim.harness.post_event(idempotency_key="once")
    await correct(sim)
    assert (await sim.harness.post_event(idempotency_key="once"))["receipt_id"] == first["receipt_id"]


async def test_ordered_events_keep_their_order(sim):
    await sim.add_app(ordering="endpoint")
    await sim.post("first")
    await sim.post("second")
    await correct(sim)
    await sim.post("third")
    arrived = []

    def respond(claimed):
        arrived.append(claimed.type)
        return 200

    sim.app.respond = respond
    await sim.wait(1)
    assert arrived == ["order.first", "order.second", "order.third"]


async def test_source_that_falls_silent_is_reported(sim):
    await sim.start()
    await sim.add_vendor()
    await sim.harness.sql("update sources set expect_every_seconds = $1 where name = 'shop'", HOUR)
    await sim.post()
    await correct(sim)
    await sim.wait(65)
    assert [notice.kind for notice in sim.heard["team"]] == ["source_silent"]


@pytest.mark.usefixtures("app")
async def test_rate_limit_of_a_tenant_refills(sim):
    await sim.harness.sql("insert into event_buckets values ('acct_default', 0, now())")
    await correct(sim)
    await sim.wait(1)
    assert await minutes_until(sim, "refilled_at", "event_buckets") == []


@pytest.mark.usefixtures("app")
async def test_batch_does_not_read_the_whole_backlog(sim):
    await sim.harness.post_batch(500)
    read = "select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class where relname like 'deliveries%'"
    batch = "select shift_rows(row('1 hour', 'epoch', 'epoch'), 'deliveries', $1::text::jsonb, 10)::text"
    async with sim.harness.database.transaction() as connection:
        before = await connection.fetchval(read)
        reached = await connection.fetchval(batch, None)
        await connection.fetchval(batch, reached)
        assert 20 <= await connection.fetchval(read) - before < 200


async def signable_events(harness):
    """Return the receipts that a new handler gets in a replay, and check that a dispatcher would sign the same ones."""
    handler = await harness.create(source="code", sign_as_vendor=True)
    await replay(harness, handler)
    replayed = list(await pending(harness, handler))
    cutoff = (await destination(harness, handler)).vendor.cutoff
    for receipt, *event in await harness.sql("select receipt_id, number, received_at, now() from journal"):
        assert cutoff.excludes(*event) is (ids.write(ids.RECEIPT, receipt) not in replayed)
    return replayed


@pytest.mark.parametrize("is_replaced_while_ahead", [True, False])
async def test_new_account_signs_only_its_own_events(sim, is_replaced_while_ahead):
    harness, new_secret = sim.harness, "another-accounts-secret"
    await authenticate(harness)
    old = await create_source(harness, "code", provider="github", secret=SECRET)
    await post(harness, old, github_secret=SECRET)
    if not is_replaced_while_ahead:
        await set_back(sim)
    await harness.send("DELETE", f"{SOURCES}/{old['id']}")
    new = await create_source(harness, "code", provider="github", secret=new_secret)
    if is_replaced_while_ahead:
        await set_back(sim)
    own = await post(harness, new, github_secret=new_secret)

    assert await signable_events(harness) == [own]
    await shift(sim)
    assert await signable_events(harness) == [own]
    sim.skip_to(10)
    assert await signable_events(harness) == [own]


UNSHIFTED_TIMES = """
select c.relname, a.attname from pg_attribute a
join pg_class c on c.oid = a.attrelid and c.relname in (select name from table_policies())
left join times_to_shift() s on s.name = c.relname
where a.atttypid = 'timestamptz'::regtype and (a.attname = any (s.times) or s.special ? a.attname) is not true
"""
HISTORY = """
acked_at applied_at at canceled_at closed_at committed_at created_at dead_at discarded_at
erased_at finished_at hour last_used_at made_at measured_at minute pruned_at read_at received_at redriven_at removed_at
repeated_at replaced_at restored_at retired_at retried_at revoked_at routed_at started_at success_at
unrouted_at updated_at verified_at void_at withdrawn_at accepting_at gap_since gap_until
oldest_event_at
"""
CHOSEN_OR_PROMISED = (
    "deadline deliver_at expires_at missing_since previous_secret_expires_at since turned_off_since until"
)


async def test_every_stored_time_is_shifted_or_kept_for_a_reason(sim):
    kept = {*HISTORY.split(), *CHOSEN_OR_PROMISED.split()}
    rows = await sim.harness.sql(UNSHIFTED_TIMES)
    checks_own_times = ("backup_status", "shared_limit_turns")
    undecided = {f"{table}.{column}" for table, column in rows if column not in kept and table not in checks_own_times}
    assert undecided == set()
