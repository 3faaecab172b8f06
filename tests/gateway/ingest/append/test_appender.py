"""Tests for group commit, on a real database."""

import asyncio
import logging
from dataclasses import replace
from types import SimpleNamespace
from uuid import UUID

import asyncpg
import pytest

from relay.domain.telemetry.events import AppendCommitted
from relay.gateway.ingest.append.writers import BUSY_REQUESTS, SLOW_APPEND_SECONDS
from relay.store.db.database import Database
from relay.store.db.errors import DataRejected, StoreUnavailable
from relay.store.journal.append import Journal
from relay.store.queue.wakeups import CHANNEL, WakeupListener, WakeupSender
from tests.gateway.ingest.harness import Harness, event
from tests.support.asgi import Reply
from tests.support.logs import logged_text
from tests.support.runtime import real_runtime


async def post_behind_blocked_append(
    harness: Harness, count: int, **members: str
) -> tuple[asyncio.Task[Reply], list[asyncio.Task[Reply]]]:
    """Start one post whose append blocks on a lock, then queue `count` more behind it."""
    first = asyncio.create_task(harness.post())
    await harness.until_append_blocks()
    more = [asyncio.create_task(harness.post(event(**members))) for n in range(count)]
    await harness.until_queued(count, more)
    return first, more


async def test_events_arriving_during_append_share_the_next(harness: Harness) -> None:
    async with harness.appends_blocked():
        first, more = await post_behind_blocked_append(harness, 20)
    replies = [await each for each in (first, *more)]
    assert [reply.status for reply in replies] == [202] * 21
    assert [committed.events for committed in harness.recorder.of_type(AppendCommitted)] == [1, 20]


async def test_busy_gateway_delays_next_append_to_batch_more(database_dsn: str) -> None:
    all_joined = asyncio.Event()
    runtime = replace(real_runtime(), monotonic=lambda: 100.0, sleep=lambda _: all_joined.wait())
    async with Harness.start(database_dsn, runtime=runtime) as harness:
        harness.gateway.appender._main.pacer.record_append(99.0, 100.0, BUSY_REQUESTS)
        posts = []
        for number in range(3):
            posts.append(asyncio.create_task(harness.post()))
            await harness.until_queued(number + 1, posts)
        all_joined.set()
        assert {(await each).status for each in posts} == {202}
        assert [committed.events for committed in harness.recorder.of_type(AppendCommitted)] == [3]


async def test_append_after_a_slow_one_asks_for_no_leases(database_dsn: str) -> None:
    clock, asked = SimpleNamespace(now=100.0), []
    local = SimpleNamespace(wake=lambda _: True, offer_leases=lambda *_: asked.append(clock.now))
    runtime = replace(real_runtime(), monotonic=lambda: clock.now)
    async with Harness.start(database_dsn, runtime=runtime, local_dispatcher=local) as harness:
        await harness.subscribe("*")
        async with harness.appends_blocked():
            slow = asyncio.create_task(harness.post())
            await harness.until_append_blocks()
            clock.now += 2 * SLOW_APPEND_SECONDS
        assert (await slow).status == 202
        asked.clear()
        assert (await harness.post()).status == 202
        assert not asked
        assert (await harness.post()).status == 202
        assert len(asked) == 1


async def test_drain_timeout_rejects_events_waiting_for_pacing(database_dsn: str) -> None:
    async with Harness.start(database_dsn, pacing_seconds=60.0) as harness:
        now = harness.gateway.runtime.monotonic()
        harness.gateway.appender._main.pacer.record_append(now - 60.0, now, BUSY_REQUESTS)
        post = asyncio.create_task(harness.post())
        await harness.until_queued(1, [post])
        await asyncio.sleep(0)  # Let the append task start its pause.
        assert await harness.gateway.appender.drain(0.1) == 1
        assert (await post).code == "draining"
        assert await harness.count("journal") == 0


async def test_drain_skips_pacing_delay(database_dsn: str) -> None:
    async with Harness.start(database_dsn, pacing_seconds=60.0) as harness:
        async with harness.appends_blocked():
            first, more = await post_behind_blocked_append(harness, 1)
            now = harness.gateway.runtime.monotonic()
            stopping = asyncio.create_task(harness.gateway.appender.drain(30.0))
            await asyncio.sleep(0)
            harness.gateway.appender._main.pacer.record_append(now - 60.0, now, BUSY_REQUESTS)
        assert await stopping == 0
        assert {(await each).status for each in (first, *more)} == {202}


async def test_positions_follow_arrival_order(harness: Harness) -> None:
    async with harness.appends_blocked():
        first, more = await post_behind_blocked_append(harness, 5)
    positions = [(await each).json()["journal_pos"] for each in (first, *more)]
    assert positions == [f"p06:{n}" for n in range(1, 7)]


async def test_event_is_appended_after_request_is_canceled(harness: Harness) -> None:
    async with harness.appends_blocked():
        first, (second,) = await post_behind_blocked_append(harness, 1)
        first.cancel()
        second.cancel()
        await asyncio.wait([first, second])
    await harness.gateway.appender.drain(10.0)
    assert await harness.count("journal") == 2


async def test_full_queue_rejects_immediately(database_dsn: str) -> None:
    async with Harness.start(database_dsn, max_waiting=3) as harness:
        async with harness.appends_blocked():
            first, more = await post_behind_blocked_append(harness, 5)
            rejected = [each for each in more if each.done()]
            assert [(await each).code for each in rejected] == ["overloaded"] * 2
            assert (await rejected[0]).headers["retry-after"] == "1"
        replies = [await each for each in (first, *more) if each not in rejected]
        assert [reply.status for reply in replies] == [202] * 4
        assert await harness.count("journal") == 4


async def test_queue_byte_limit_rejects_immediately(database_dsn: str) -> None:
    async with Harness.start(database_dsn, waiting_bytes=1_000) as harness:
        async with harness.appends_blocked():
            first, more = await post_behind_blocked_append(harness, 3, x="x" * 600)
            assert sorted(each.done() for each in more) == [False, True, True]
        statuses = sorted([(await each).status for each in (first, *more)])
        assert statuses == [202, 202, 503, 503]


async def test_oversized_event_is_accepted_into_empty_queue(database_dsn: str) -> None:
    async with Harness.start(database_dsn, waiting_bytes=10) as harness:
        assert (await harness.post()).status == 202


async def test_database_outage_returns_503_with_retry_after(harness: Harness, caplog: pytest.LogCaptureFixture) -> None:
    await harness.gateway.start()
    await harness.database.close()
    replies = await asyncio.gather(*[harness.post() for _ in range(5)])
    assert {reply.code for reply in replies} == {"database_unavailable"}
    assert {reply.headers["retry-after"] for reply in replies} == {"1"}
    assert {record.levelno for record in caplog.records} == {logging.WARNING}


async def test_unreadable_routing_rules_return_503(harness: Harness) -> None:
    await harness.database.close()
    assert (await harness.post()).code == "database_unavailable"


@pytest.mark.own_database
async def test_gateway_recovers_after_connections_are_killed(harness: Harness) -> None:
    await harness.post()
    await harness.sql(
        "select pg_terminate_backend(pid) from pg_stat_activity"
        " where pid <> pg_backend_pid() and datname = current_database()"
    )
    replies = [await harness.post(event(n=n)) for n in range(3)]
    assert {reply.status for reply in replies} <= {202, 503}
    assert replies[-1].status == 202


async def test_bug_in_append_returns_500_and_next_append_works(
    harness: Harness, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    async def broken(*_: object, **options) -> None:
        raise RuntimeError("a bug")

    with monkeypatch.context() as patched:
        patched.setattr(Journal, "append", broken)
        replies = await asyncio.gather(*[harness.post() for _ in range(3)])
    assert {reply.code for reply in replies} == {"internal"}
    assert "a bug" in logged_text(caplog)
    assert (await harness.post()).status == 202


async def test_drain_finishes_queued_events_and_rejects_new_ones(harness: Harness) -> None:
    async with harness.appends_blocked():
        first, more = await post_behind_blocked_append(harness, 3)
        draining = asyncio.create_task(harness.gateway.drain(10.0))
        await asyncio.wait([draining], timeout=0.02)
        assert (await harness.post()).code == "draining"
    assert await draining == 0
    assert [(await each).status for each in (first, *more)] == [202] * 4


async def test_drain_timeout_returns_abandoned_count(harness: Harness) -> None:
    async with harness.appends_blocked():
        first, more = await post_behind_blocked_append(harness, 3)
        assert await harness.gateway.drain(0.05) == 4
        codes = [(await each).code for each in (first, *more)]
    assert codes == ["database_unavailable", "draining", "draining", "draining"]


async def test_idle_drain_returns_immediately(harness: Harness) -> None:
    assert await harness.gateway.drain(0.0) == 0


async def test_append_wakes_dispatchers(harness: Harness) -> None:
    notifications: asyncio.Queue[str] = asyncio.Queue()
    await harness.subscribe()
    async with harness.database.connection() as connection:
        await connection.add_listener(CHANNEL, lambda *args: notifications.put_nowait(str(args[-1])))
        try:
            await harness.post()
            assert UUID(await asyncio.wait_for(notifications.get(), 10)) == await connection.fetchval(
                "select id from endpoints"
            )
        finally:
            await connection.remove_listener(CHANNEL, lambda *_: None)
            await connection.reset(timeout=5)


async def test_unrouted_event_sends_no_wakeup(harness: Harness) -> None:
    notifications: asyncio.Queue[str] = asyncio.Queue()
    listening = asyncio.create_task(
        WakeupListener(harness.dsn, name="relay-tests").listen(lambda _: notifications.put_nowait("woken"))
    )
    try:
        assert await asyncio.wait_for(notifications.get(), 10) == "woken", "a listener is woken once when it starts"
        await harness.post()
        await harness.subscribe("order.*")
        await harness.post()
        await harness.gateway.wakeups.finish(10)
        assert notifications.empty()
    finally:
        listening.cancel()
        await asyncio.wait([listening])


async def test_idle_listener_in_transaction_does_not_block_posts(harness: Harness) -> None:
    """Such a session keeps PostgreSQL from emptying its NOTIFY queue, so appends must not notify."""
    await harness.subscribe()
    sleeper = await asyncpg.connect(harness.dsn)
    try:
        await sleeper.execute(f"listen {CHANNEL}")
        async with sleeper.transaction():
            await sleeper.execute("select 1")
            async with asyncio.timeout(30):
                replies = await asyncio.gather(*(harness.post() for _ in range(64)))
            await harness.gateway.wakeups.finish(10)
    finally:
        await sleeper.close()
    assert {reply.status for reply in replies} == {202}
    assert await harness.count("journal") == 64


QUEUE_FULL = DataRejected("the database refused a write: too many notifications in the NOTIFY queue")


@pytest.mark.parametrize("error", [StoreUnavailable("the database is away"), QUEUE_FULL], ids=["away", "queue full"])
async def test_failed_wakeup_is_logged_and_next_one_is_sent(
    harness: Harness, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture, error: Exception
) -> None:
    """PostgreSQL rejects the statement when its NOTIFY queue is full."""
    sent: list[int] = []

    async def send(_sender: WakeupSender, _endpoints) -> None:
        sent.append(len(sent))
        if len(sent) == 1:
            raise error

    monkeypatch.setattr(WakeupSender, "send", send)
    await harness.subscribe()
    for _ in range(2):
        assert (await harness.post()).status == 202
        await harness.gateway.wakeups.finish(10)
    assert [record.getMessage() for record in caplog.records if record.levelname == "ERROR"] == []
    assert "wakeup_not_sent" in logged_text(caplog)
    assert len(sent) == 2


async def test_closed_wakeup_connection_does_not_fail_event(
    harness: Harness, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    await harness.subscribe()
    closed = await Database.connect(harness.dsn, name="relay-tests", size=1)
    await closed.close()
    monkeypatch.setattr(harness.gateway.wakeups._sender, "_database", closed)
    assert (await harness.post()).status == 202
    await harness.gateway.wakeups.finish(10)
    assert "wakeup_not_sent" in logged_text(caplog)
