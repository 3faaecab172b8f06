"""Tests for measuring, storing and logging the backlogs that limits cause."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from relay.dispatcher.maintenance.queue_metrics import FORGET_SECONDS, BacklogWatch
from relay.store.endpoints.health import EndpointHealthReader
from relay.store.maintenance.health import HealthStore
from relay.transports.registry import DRIVERS
from tests.store.harness import TENANT, UNLIMITED, Harness, attempt

PAUSE = "update endpoints set status = 'paused'"
OTHER_CAUSES = {
    "paused": PAUSE,
    "failing": "update endpoint_state set failures = 3",
    "often failing": "update deliveries set attempts = 1, claimed_at = now() where status = 'pending'",
    "between two 429s": "update endpoint_state set held_until = now() - interval '1 second'",
    "ordering": "update deliveries set due_at = parked_at() where status = 'pending'",
    "retries": "update deliveries set due_at = now() + interval '1 hour'",
}


@pytest.fixture
async def limited(database, request):
    """An endpoint that has used its only token, and has 30 overdue deliveries."""
    store, logged = Harness.for_database(database), []
    transport = getattr(request, "param", "http")
    config = replace(UNLIMITED, name="ledger", transport=transport, rate_per_second=0.01, burst=1)
    await store.enqueue(31, await store.add_endpoint(config))
    await store.record(attempt(await store.claim_one()))
    await store.sql("update deliveries set due_at = now() - interval '1 minute'")
    watch = BacklogWatch(512, logged.append)

    async def shown(tenant=TENANT):
        return [each.notice for each in await EndpointHealthReader(database).limited_backlogs(tenant)]

    async with HealthStore(database).reporting() as session:

        async def check(now=0.0):
            await session.measure()
            await watch.check(session, now)

        yield SimpleNamespace(sql=store.sql, check=check, shown=shown, logged=logged, session=session, watch=watch)


async def test_suggestion_drains_a_past_burst_in_a_minute(limited):
    await limited.check()
    assert "--rate 1 " in limited.logged[0].command


async def test_notice_is_logged_once_per_episode(limited):
    for now in (0, FORGET_SECONDS - 1, FORGET_SECONDS + 1):
        await limited.check(now)
    assert [(each.limit, each.backlog, each.drain_seconds) for each in limited.logged] == [("rate_limit", 30, 3000)]
    assert await limited.shown() == limited.logged
    await limited.check(3 * FORGET_SECONDS)
    assert len(limited.logged) == 2


@pytest.mark.parametrize("limited", sorted(DRIVERS.keys() - {"pull", "slack", "discord", "telegram"}), indirect=True)
async def test_transport_gets_a_notice_despite_a_stray_failure(limited):
    await limited.sql("update endpoint_state set failures = 1, first_failed_at = now()")
    await limited.check()
    assert [each.limit for each in await limited.shown()] == ["rate_limit"]


@pytest.mark.parametrize("cause", OTHER_CAUSES.values(), ids=OTHER_CAUSES)
async def test_another_cause_removes_the_notice(limited, cause):
    await limited.check()
    assert await limited.shown()
    await limited.sql(cause)
    await limited.check()
    assert not await limited.sql("select from limited_backlogs")


@pytest.mark.parametrize(
    "change", [PAUSE, "update endpoints set revision = revision + 1", "update limited_backlogs set reporter_pid = 0"]
)
async def test_outdated_notice_is_hidden_before_the_next_measurement(limited, change):
    await limited.check()
    await limited.sql(change)
    assert (len(limited.logged), await limited.shown()) == (1, [])


@pytest.mark.parametrize("idle", [PAUSE, "delete from deliveries where status = 'pending'"])
async def test_no_statement_runs_while_idle(limited, idle):
    latest = "select query_start from pg_stat_activity where pid = $1", limited.session.connection.get_server_pid()
    await limited.sql(idle)
    await limited.session.measure()
    before = await limited.sql(*latest)
    await limited.watch.check(limited.session, 0.0)
    assert await limited.sql(*latest) == before


UPDATE_ONE = "update deliveries set {} where id = (select id from deliveries where attempts = 0 limit 1)"
LEASED = "status = 'in_flight', lease_token = id, lease_until = now() + interval '1 minute'"


@pytest.mark.parametrize(
    ("first", "backlogs"),
    [("due_at = now()", [30]), (f"due_at = now(), {LEASED}", [29]), ("due_at = now() + interval '1 hour'", [])],
    ids=["due", "leased", "retrying"],
)
async def test_ordered_deliveries_count_while_their_key_moves(limited, first, backlogs):
    await limited.sql("update endpoints set ordering = 'key'")
    await limited.sql("update deliveries set order_key = 1, order_no = 1, due_at = parked_at() where attempts = 0")
    await limited.sql(UPDATE_ONE.format(first))
    await limited.check()
    assert [each.backlog for each in await limited.shown()] == backlogs


async def test_only_connected_workers_count(limited, database):
    await limited.sql("update endpoints set max_in_flight = 1")
    await limited.sql("update endpoint_state set tokens = 1")
    await limited.sql("update deliveries set success_total_ms = null, claimed_at = acked_at - interval '1 minute'")
    await limited.sql(UPDATE_ONE.format(LEASED))
    await limited.sql("insert into heartbeats select gen_random_uuid(), 'dispatcher', now() from generate_series(1, 2)")
    await limited.check()
    assert [each.limit for each in await limited.shown()] == ["endpoint_concurrency"]
    async with database.transaction() as first, database.transaction() as second:
        for worker in (first, second):
            await worker.execute("set local application_name = 'relay dispatcher claims'")
        await limited.check()
    assert not await limited.shown()
