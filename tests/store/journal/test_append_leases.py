"""An append leases a delivery only if a claim would take it next. `tests/store/fast_paths` compares the rows."""

import asyncio
from dataclasses import replace

import pytest

from relay.store.db.database import Database
from relay.store.db.errors import WriteRejected
from relay.store.journal.append import Journal
from relay.store.queue.claims import LeaseOffer, LeaseRequest
from relay.store.queue.limits import FULL_ALLOWANCE, ClaimAllowance
from tests.store.harness import UNLIMITED, Harness, event, idempotency_key, new_id
from tests.support.installation import eventually


def offer_for(new_event, allowance=FULL_ALLOWANCE):
    endpoints = [endpoint for _, endpoint in new_event.fan_out]
    request = LeaseRequest(endpoints, len(endpoints), new_id(), 60.0, allowance, False)
    return LeaseOffer(request, close=pytest.fail, release=pytest.fail)


async def append(harness, new_event, *, allowance=FULL_ALLOWANCE, quorum=False):
    """Append with an offer, and return the leased deliveries."""
    offer = offer_for(new_event, allowance)
    await harness.journal.append(await harness.versions(), [new_event], quorum=quorum, offer=offer)
    return offer.claim.deliveries


@pytest.mark.parametrize(
    "change",
    [
        "update endpoints set status = 'paused' where id = $1",
        "update endpoints set status = 'disabled', status_cause = 'gone' where id = $1",
        "update endpoints set transport = 'pull' where id = $1",
        "update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour' where endpoint_id = $1",
        "update endpoints set ordering = 'endpoint' where id = $1",
        "update endpoint_state set held_until = now() + interval '1 hour' where endpoint_id = $1",
    ],
)
async def test_blocked_endpoint_gets_no_lease(harness, change):
    endpoint = await harness.add_endpoint()
    await harness.sql(change, endpoint)
    assert await append(harness, event(to=[endpoint])) == []
    assert await harness.statuses() == {"pending": 1}


async def test_backlog_goes_first_at_its_endpoint_only(harness):
    behind, current = await harness.add_endpoints(2)
    await harness.enqueue(1, behind)
    assert [each.endpoint_id for each in await append(harness, event(to=[behind, current]))] == [current]
    assert await harness.statuses() == {"pending": 2, "in_flight": 1}


async def test_leases_spend_rate_limit_tokens(harness):
    endpoint = await harness.add_endpoint(replace(UNLIMITED, name="crm", rate_per_second=0.01, burst=2))
    assert [len(await append(harness, event(to=[endpoint]))) for _ in range(3)] == [1, 1, 0]
    assert (await harness.claim()).deliveries == []


async def test_full_endpoint_gets_no_lease(harness):
    (endpoint,) = await harness.add_endpoints(1, max_in_flight=2)
    assert await append(harness, event(to=[endpoint]), allowance=ClaimAllowance(busy={endpoint: 2})) == []


async def test_event_that_needs_a_quorum_gets_no_lease(harness):
    assert await append(harness, event(to=[await harness.add_endpoint()]), quorum=True) == []


async def test_repeated_request_spends_nothing(harness):
    endpoint = await harness.add_endpoint()
    await append(harness, event(to=[endpoint], key=idempotency_key("once")))
    state = await harness.sql("select * from endpoint_state")
    assert await append(harness, event(to=[endpoint], key=idempotency_key("once"))) == []
    assert await harness.sql("select * from endpoint_state") == state


async def test_append_does_not_wait_for_a_locked_endpoint(harness):
    endpoint = await harness.add_endpoint()
    async with harness.database.transaction() as other:
        await other.execute("update endpoint_state set failures = 0")
        assert await append(harness, event(to=[endpoint])) == []
    assert await harness.statuses() == {"pending": 1}


async def test_append_locks_no_endpoint_while_it_waits_for_its_head(harness):
    """The append also notices a change to the endpoint's state during that wait."""
    new_event = event(to=[await harness.add_endpoint()])
    async with harness.database.transaction() as other:
        await other.execute("select from journal_heads for update")
        appending = asyncio.create_task(append(harness, new_event))
        blocked = "select count(*) from pg_locks where pg_backend_pid() = any (pg_blocking_pids(pid))"
        await eventually(lambda: other.fetchval(blocked), 30.0, "the append waits")
        await other.execute("select from endpoint_state for update nowait")
        await other.execute("update endpoint_state set held_until = now() + interval '1 hour'")
    assert await appending == []


async def test_lease_does_not_hide_an_append_that_commits_later(harness):
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    await harness.sql("update deliveries set due_at = 'infinity'")
    async with harness.database.transaction() as late:
        await late.execute("update deliveries set due_at = now() - interval '1 minute'")
        assert len(await append(harness, event(to=[endpoint]))) == 1
    assert len((await harness.claim()).deliveries) == 1


@pytest.mark.slow
async def test_synchronous_standbys_prevent_leases(cluster):
    async with cluster.database() as name:
        await cluster.alter_system(synchronous_standby_names=f"ANY 1 ({cluster.standbys[0]})")
        database = await Database.connect(cluster.dsn(name), name="relay-tests", size=2)
        try:
            harness = Harness.for_database(database)
            assert await append(harness, event(to=[await harness.add_endpoint()])) == []
            assert await harness.statuses() == {"pending": 1}
        finally:
            await database.close()
            await cluster.alter_system(synchronous_standby_names=None)


@pytest.mark.own_database
async def test_failed_commit_through_a_pooler_yields_no_lease(harness, database_dsn):
    new_event = event(to=[await harness.add_endpoint()])
    offer = offer_for(new_event)
    await harness.sql("create table parent (id uuid primary key)")
    await harness.sql("alter table receipts add foreign key (id) references parent deferrable initially deferred")
    pooled = await Database.connect(database_dsn, name="relay-tests", size=1, pooled=True)
    try:
        with pytest.raises(WriteRejected):
            await Journal(pooled, key_retention_seconds=60).append(await harness.versions(), [new_event], offer=offer)
    finally:
        await pooled.close()
    assert offer.claim.deliveries == []
