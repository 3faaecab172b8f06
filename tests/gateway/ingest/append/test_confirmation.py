"""Tests for quorum confirmation on a three-server cluster whose standbys freeze on demand."""

import asyncio
import json
from collections.abc import AsyncIterator
from functools import partial, partialmethod
from typing import Any

import pytest

from relay.domain.telemetry.events import AppendCommitted, DurabilityKnown, QuorumLost, QuorumRegained
from relay.gateway.ingest.append.confirmation import QUORUM_UNCERTAIN
from relay.store.journal.append import Journal
from tests.gateway.ingest.harness import Harness, event
from tests.store.timeouts import SHORT_SECONDS
from tests.support.asgi import Reply
from tests.support.installation import eventually
from tests.support.servers.cluster import Cluster
from tests.support.variants import slow_after

KEY = ("Idempotency-Key", "order-1")
DEADLINE = 30.0


@pytest.fixture
async def harness(reused_cluster_database: str, cluster: Cluster) -> AsyncIterator[Harness]:
    async with Harness.start(cluster.dsn(reused_cluster_database), quorum=2) as created:
        await created.gateway.start()
        yield created
        cluster.thaw()


async def statuses(harness: Harness) -> list[tuple[str, bool]]:
    rows = await harness.sql(
        "select d.status::text, r.void_at is not null from deliveries d join receipts r on r.id = d.receipt_id"
    )
    return [tuple(row) for row in rows]


async def post_without_quorum(harness: Harness, *headers: tuple[str, str]) -> Reply:
    """Post an event whose wait for the quorum is expected to time out."""
    with harness.barrier.short_timeout():
        return await harness.post(event(), *headers)


def hold_voids(monkeypatch: pytest.MonkeyPatch) -> asyncio.Event:
    """Make every void wait for the returned event."""
    may_void, void = asyncio.Event(), Journal.void

    async def delayed_void(journal: Journal, *args: Any, **kwargs: Any) -> Any:
        await may_void.wait()
        return await void(journal, *args, **kwargs)

    monkeypatch.setattr(Journal, "void", delayed_void)
    return may_void


async def until_quorum_regained(harness: Harness) -> None:
    await harness.recorder.until(lambda: bool(harness.recorder.of_type(QuorumRegained)), DEADLINE)


async def test_202_reports_durability(harness: Harness) -> None:
    await harness.subscribe()
    reply = await harness.post()
    assert reply.status == 202
    assert reply.json()["durability"] == {"confirmed": 2, "of": 3}
    assert harness.recorder.of_type(DurabilityKnown) == [DurabilityKnown(2, 3)]
    assert len(harness.recorder.of_type(AppendCommitted)) == 1


async def test_unconfirmed_event_is_rejected_and_voided(harness: Harness, cluster: Cluster) -> None:
    await harness.subscribe()
    cluster.freeze()
    reply = await post_without_quorum(harness, KEY)
    assert (reply.status, reply.code) == (503, "journal_quorum")
    assert reply.headers["retry-after"] == "1"
    assert await statuses(harness) == [("void", True)]


async def test_unconfirmed_event_for_a_disabled_endpoint_leaves_no_dead_letter(
    harness: Harness, cluster: Cluster
) -> None:
    endpoint = await harness.subscribe()
    await harness.sql("update endpoints set when_disabled = 'skip'")
    await harness.sql("select disable_endpoints(array[$1::uuid], '{it returned 410}', 'gone')", endpoint)
    assert (await harness.post(event("confirmed"))).status == 202
    cluster.freeze()

    reply = await post_without_quorum(harness, KEY)

    assert (reply.status, reply.code) == (503, "journal_quorum")
    assert sorted(await statuses(harness)) == [("dead", False), ("void", True)]
    assert [row["skipped"] for row in await harness.sql("select * from missing_events($1, 10)", endpoint)] == [1]


async def post_split_batch(harness: Harness, monkeypatch: pytest.MonkeyPatch, atomic: str) -> Reply:
    """Post four events, which take two appends."""
    for name in ("MAX_ROWS", "MAX_BATCH_ROWS"):
        monkeypatch.setattr(f"relay.gateway.ingest.append.groups.{name}", 2)
    body = json.dumps([{"type": "a", "event_id": str(number), "payload": number} for number in range(4)]).encode()
    headers = [("Content-Type", "application/json")]
    return await harness.request(headers=headers, body=body, path=f"/v1/events/batch?atomic={atomic}")


@pytest.mark.parametrize("atomic", ["true", "prefix"])
async def test_split_batch_is_stored_whole(harness: Harness, monkeypatch: pytest.MonkeyPatch, atomic: str) -> None:
    reply = await post_split_batch(harness, monkeypatch, atomic)
    assert ["receipt_id" in result for result in reply.json()["data"]] == [True] * 4


@pytest.mark.parametrize("atomic", ["true", "prefix"])
async def test_split_batch_stores_nothing_behind_a_canceled_part(
    harness: Harness, monkeypatch: pytest.MonkeyPatch, atomic: str
) -> None:
    """The standbys miss the deadline of the first part, but would meet that of the second."""
    await harness.subscribe()
    verdicts = iter([False, True])

    async def confirmed(*_: object) -> bool:
        return next(verdicts)

    monkeypatch.setattr(harness.barrier, "confirmed", confirmed)
    monkeypatch.setattr(Journal, "void", partialmethod(void_regardless, Journal.void))
    await post_split_batch(harness, monkeypatch, atomic)
    assert await statuses(harness) == [("void", True)] * 2


async def post_atomic(harness: Harness, atomic: str, *event_ids: str) -> Reply:
    body = json.dumps([{"type": "a", "event_id": each, "payload": each} for each in event_ids]).encode()
    headers = [("Content-Type", "application/json")]
    return await harness.request(headers=headers, body=body, path=f"/v1/events/batch?atomic={atomic}")


@pytest.mark.parametrize("atomic", ["true", "prefix"])
async def test_longer_batch_stores_only_its_new_events(harness: Harness, atomic: str) -> None:
    first = (await post_atomic(harness, atomic, "1", "3")).json()["data"]

    longer = (await post_atomic(harness, atomic, "1", "2", "3", "4")).json()["data"]

    assert [longer[0], longer[2]] == first
    assert [row[0] for row in await harness.sql("select event_id from journal order by number")] == ["1", "3", "2", "4"]


@pytest.mark.parametrize("atomic", ["true", "prefix"])
async def test_longer_batch_does_not_overtake_its_unconfirmed_prefix(
    harness: Harness, monkeypatch: pytest.MonkeyPatch, atomic: str
) -> None:
    """The standbys miss the deadline of the first batch, and catch up after its events were voided."""
    await harness.subscribe()
    first_waits, longer_waits = asyncio.Event(), asyncio.Event()

    async def confirmed(*_: object) -> bool:
        if not first_waits.is_set():
            first_waits.set()
            await longer_waits.wait()
            return False
        longer_waits.set()
        await first
        return True

    monkeypatch.setattr(harness.barrier, "confirmed", confirmed)
    monkeypatch.setattr(Journal, "void", partialmethod(void_regardless, Journal.void))
    async with asyncio.timeout(DEADLINE):
        first = asyncio.create_task(post_atomic(harness, atomic, "1", "2"))
        await first_waits.wait()
        await post_atomic(harness, atomic, "1", "2", "3")

    assert await statuses(harness) == [("void", True)] * 2
    retried = await post_atomic(harness, atomic, "1", "2", "3")
    assert ["receipt_id" in result for result in retried.json()["data"]] == [True] * 3


async def void_regardless(journal: Journal, void: Any, *args: Any, **kwargs: Any) -> Any:
    """Cancel events as if no standby had them."""
    return await void(journal, *args, **kwargs | {"standbys": 3})


async def test_nothing_is_written_while_quorum_is_lost(harness: Harness, cluster: Cluster) -> None:
    await harness.subscribe()
    cluster.freeze()
    await post_without_quorum(harness)
    (lost,) = harness.recorder.of_type(QuorumLost)
    assert f"{SHORT_SECONDS * 1000:.0f}" in lost.why
    for _ in range(5):
        assert (await harness.post()).code == "journal_quorum"
    assert len(await statuses(harness)) == 1


async def test_retry_revives_voided_receipt(harness: Harness, cluster: Cluster) -> None:
    await harness.subscribe()
    cluster.freeze()
    assert (await post_without_quorum(harness, KEY)).status == 503
    (void,) = await harness.sql("select id from receipts")
    cluster.thaw()
    await until_quorum_regained(harness)
    revived = await harness.post(event(), KEY)
    assert (revived.status, revived.headers.get("relay-idempotent-replay")) == (202, None)
    assert await statuses(harness) == [("pending", False)]
    assert revived.json()["receipt_id"].removeprefix("rcp_") == void["id"].hex
    for _ in range(3):
        again = await harness.post(event(), KEY)
        assert (again.status, again.body, again.headers["relay-idempotent-replay"]) == (202, revived.body, "true")
    assert len(await harness.sql("select from journal")) == 1


async def test_replay_of_unconfirmed_event_is_rejected(harness: Harness, cluster: Cluster) -> None:
    await harness.subscribe()
    cluster.freeze()
    with harness.barrier.short_timeout():
        first, second = await asyncio.gather(harness.post(event(), KEY), _post_after_write(harness))
    assert (first.status, second.status) == (503, 503)
    assert await statuses(harness) == [("void", True)]


async def _post_after_write(harness: Harness) -> Reply:
    await eventually(partial(is_written, harness), DEADLINE, "the first request has written its event")
    return await harness.post(event(), KEY)


async def test_conflict_and_replay_in_one_group_get_own_results(harness: Harness) -> None:
    first = await harness.post(event(), KEY)
    other, same = await asyncio.gather(harness.post(event("other"), KEY), harness.post(event(), KEY))
    assert (other.status, other.code) == (409, "idempotency_key_reused")
    assert (same.status, same.body) == (202, first.body)


async def test_voided_unrouted_event_is_not_a_dead_letter(harness: Harness, cluster: Cluster) -> None:
    cluster.freeze()
    assert (await post_without_quorum(harness, KEY)).status == 503
    assert await harness.sql("select from receipts where unrouted_at is not null") == []
    cluster.thaw()
    await until_quorum_regained(harness)
    assert (await harness.post(event(), KEY)).status == 202
    assert len(await harness.sql("select from receipts where unrouted_at is not null and void_at is null")) == 1


async def test_quorum_regained_before_void_returns_202(harness: Harness, cluster: Cluster, monkeypatch) -> None:
    may_void = hold_voids(monkeypatch)
    await harness.subscribe()
    cluster.freeze()
    posting = asyncio.create_task(post_without_quorum(harness))
    await eventually(partial(is_written, harness), DEADLINE, "the event is written")
    async with harness.database.transaction() as holder:
        # The void locks the delivery first and checks the standbys afterward.
        await holder.execute("select from deliveries for update")
        may_void.set()
        await harness.recorder.until(lambda: harness.recorder.of_type(QuorumLost) != [], DEADLINE)
        cluster.thaw()
        await eventually(partial(has_caught_up, harness), DEADLINE, "a standby has caught up")
    assert (await posting).status == 202
    assert await statuses(harness) == [("pending", False)]


async def test_a_replay_is_not_confirmed_once_its_event_is_void(
    harness: Harness, cluster: Cluster, reused_cluster_database: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    may_void = hold_voids(monkeypatch)
    async with Harness.start(cluster.dsn(reused_cluster_database), quorum=2) as other:
        await other.gateway.start()
        await harness.subscribe()
        cluster.freeze()
        rejected = asyncio.create_task(post_without_quorum(harness, KEY))
        await eventually(partial(is_written, harness), DEADLINE, "the event is written")
        replaying = asyncio.create_task(other.post(event(), KEY))

        async def replay_waits() -> bool:
            return other.barrier.requests > 0

        await eventually(replay_waits, DEADLINE, "the replay waits for the quorum")
        may_void.set()
        first = await rejected
        cluster.thaw()
        replay = await replaying
    assert (first.status, first.code) == (replay.status, replay.code) == (503, "journal_quorum")
    assert await statuses(harness) == [("void", True)]


async def test_event_confirmed_by_another_gateway_is_not_voided(
    harness: Harness, cluster: Cluster, reused_cluster_database: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The first gateway's void is delayed. Meanwhile another gateway confirms the event, and more WAL is written."""
    may_void = hold_voids(monkeypatch)
    async with Harness.start(cluster.dsn(reused_cluster_database), quorum=2) as other:
        await other.gateway.start()
        await harness.subscribe()
        cluster.freeze()
        rejected = asyncio.create_task(post_without_quorum(harness, KEY))
        await harness.recorder.until(lambda: harness.recorder.of_type(QuorumLost) != [], DEADLINE)
        cluster.thaw()
        assert (await other.post(event(), KEY)).status == 202
        cluster.freeze()
        await harness.sql("insert into heartbeats values (gen_random_uuid(), 'other', now())")
        may_void.set()
        reply = await rejected
    assert (reply.status, reply.json()["detail"]) == (503, QUORUM_UNCERTAIN.detail)
    assert await statuses(harness) == [("pending", False)]


async def is_written(harness: Harness) -> bool:
    return bool(await harness.sql("select from receipts"))


async def has_caught_up(harness: Harness) -> bool:
    return bool(await harness.sql("select from listed_standbys where flushed >= pg_current_wal_flush_lsn()"))


async def test_one_standby_is_enough(harness: Harness, cluster: Cluster) -> None:
    cluster.freeze(cluster.standbys[0])
    assert (await harness.post()).json()["durability"] == {"confirmed": 2, "of": 3}


@pytest.mark.parametrize(
    ("setting", "value", "expected"),
    slow_after(
        1,
        [
            ("synchronous_standby_names", "", "synchronous_standby_names"),
            ("synchronous_standby_names", "ANY 1 (*)", "*"),
            ("synchronous_commit", "remote_write", "remote_write"),
        ],
    ),
)
async def test_weakened_replication_setting_blocks_next_202(
    harness: Harness, cluster: Cluster, setting: str, value: str, expected: str
) -> None:
    assert (await harness.post()).status == 202
    await cluster.alter_system(**{setting: value})
    try:
        assert (await harness.post()).status == 503
        assert expected in (harness.barrier.unavailable_reason or "")
    finally:
        await cluster.alter_system(**{setting: None})
    await until_quorum_regained(harness)
    assert (await harness.post()).status == 202


@pytest.mark.slow
async def test_unknown_standby_name_confirms_nothing(harness: Harness, cluster: Cluster) -> None:
    assert (await harness.post()).status == 202
    await cluster.alter_system(synchronous_standby_names="ANY 1 (elsewhere)")
    try:
        assert (await post_without_quorum(harness)).code == "journal_quorum"
    finally:
        await cluster.alter_system(synchronous_standby_names=None)
    await until_quorum_regained(harness)
    assert (await harness.post()).status == 202


async def test_lowered_role_commit_level_blocks_next_202(harness: Harness, cluster: Cluster) -> None:
    assert (await harness.post()).status == 202
    await cluster.fetch(cluster.primary, "alter role relay set synchronous_commit = off")
    try:
        assert (await harness.post()).status == 503
        assert "synchronous_commit" in (harness.barrier.unavailable_reason or "")
    finally:
        await cluster.fetch(cluster.primary, "alter role relay reset synchronous_commit")
    await until_quorum_regained(harness)
    assert (await harness.post()).status == 202
