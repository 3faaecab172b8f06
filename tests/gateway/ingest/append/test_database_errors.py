"""Tests for appends that the database rejects, because of an event's data or a lock conflict."""

import asyncio
import itertools
from collections.abc import AsyncIterator
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import urlsplit

import pytest

from relay.domain.events.ingest_failure import IngestFailureReason
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import (
    AppendCommitted,
    JournalCouldNotWrite,
    RejectReason,
    RequestFailed,
    RequestRefused,
)
from relay.gateway.ingest.append.appender import (
    APPEND_SECONDS,
    MAX_BACKOFF_SECONDS,
    MIN_BACKOFF_SECONDS,
    RESPONSE_TIMEOUT_SECONDS,
    Appender,
)
from relay.gateway.ingest.append.retries import RETRY_WINDOW_SECONDS
from relay.gateway.ingest.append.submission import Submission
from relay.store.db.errors import StoreUnavailable
from relay.store.journal.append import Journal
from tests.gateway.ingest.harness import Harness, event
from tests.support.asgi import Reply
from tests.support.logs import logged_text
from tests.support.runtime import real_runtime
from tests.support.variants import slow_after

pytestmark = pytest.mark.own_database

_TRIGGER = """
create function inject_error() returns trigger language plpgsql as $$ begin {body} return new; end $$;
create trigger inject_error before insert on journal for each row execute function inject_error();
"""
DATA_ERROR = "if new.type = 'guilty' then raise exception 'no such date' using errcode = '22007'; end if;"
CHECK_VIOLATION = "if new.type = 'guilty' then raise exception 'a rule' using errcode = '23514'; end if;"
DEADLOCK = "if nextval('tries') <= {times} then raise exception 'crossed' using errcode = '40P01'; end if;"
ALWAYS = 10**9


async def install_trigger(harness: Harness, body: str) -> None:
    """Install a trigger that runs `body` for each appended event."""
    async with harness.database.connection() as connection:
        await connection.execute("create sequence tries;" + _TRIGGER.format(body=body))


async def post_in_one_append(harness: Harness, *types: str) -> list[Reply]:
    """Post events while another append is blocked, so that they share the next append."""
    async with harness.appends_blocked():
        first = asyncio.create_task(harness.post())
        await harness.until_append_blocks()
        together = [asyncio.create_task(harness.post(event(each))) for each in types]
        await harness.until_queued(len(together))
    assert (await first).status == 202
    return [await each for each in together]


@pytest.mark.parametrize(
    "bad_indexes", slow_after(1, [((3, 4, 11),), ((0,),), ((7,),), ((19,),), (tuple(range(20)),)]), ids=str
)
async def test_only_unstorable_event_is_rejected(harness: Harness, bad_indexes: tuple[int, ...]) -> None:
    await install_trigger(harness, DATA_ERROR)
    replies = await post_in_one_append(harness, *("guilty" if n in bad_indexes else "innocent" for n in range(20)))
    assert tuple(n for n, reply in enumerate(replies) if reply.status != 202) == bad_indexes
    assert {reply.code for reply in replies if reply.status == 422} == {"unstorable"}
    assert [await harness.count(table) for table in ("journal", "receipts")] == [21 - len(bad_indexes)] * 2


async def test_bisection_preserves_event_order(harness: Harness) -> None:
    await install_trigger(harness, DATA_ERROR)
    replies = await post_in_one_append(harness, *("innocent" if n != 5 else "guilty" for n in range(12)))
    positions = [reply.json()["journal_pos"] for reply in replies if reply.status == 202]
    assert positions == [f"p06:{n}" for n in range(2, 13)]


async def test_bisection_needs_logarithmic_appends(harness: Harness, monkeypatch: pytest.MonkeyPatch) -> None:
    await install_trigger(harness, DATA_ERROR)
    counted, append = itertools.count(), Journal.append

    async def counting(*arguments: object, **options) -> object:
        next(counted)
        return await append(*arguments, **options)  # type: ignore[arg-type] # arguments are passed through

    monkeypatch.setattr(Journal, "append", counting)
    await post_in_one_append(harness, *("innocent" if n != 37 else "guilty" for n in range(64)))
    assert next(counted) == 1 + 1 + 2 * 6, "the blocked append, the whole group, and two halves per bisection"


async def test_unstorable_event_is_counted_and_logged_without_payload(
    harness: Harness, caplog: pytest.LogCaptureFixture
) -> None:
    await install_trigger(harness, DATA_ERROR)
    reply = await harness.post(event("guilty", card="4111"))
    assert (reply.status, reply.code) == (422, "unstorable")
    assert harness.recorder.of_type(RequestRefused) == [RequestRefused(RejectReason.MALFORMED)]
    assert "no such date" in logged_text(caplog)
    assert "4111" not in logged_text(caplog)


async def test_constraint_violation_returns_500_for_one_event(
    harness: Harness, caplog: pytest.LogCaptureFixture
) -> None:
    await install_trigger(harness, CHECK_VIOLATION)
    replies = await post_in_one_append(harness, "innocent", "guilty", "innocent")
    assert [reply.status for reply in replies] == [202, 500, 202]
    assert replies[1].code == "internal"
    assert "a rule" in logged_text(caplog)
    assert harness.recorder.of_type(RequestFailed) == [RequestFailed(IngestFailureReason.INTERNAL)]


async def test_requests_with_same_key_are_rejected_individually(harness: Harness) -> None:
    await install_trigger(harness, DATA_ERROR)
    key = ("Idempotency-Key", "the-same")
    async with harness.appends_blocked():
        first = asyncio.create_task(harness.post())
        await harness.until_append_blocks()
        named = [asyncio.create_task(harness.post(event(each), key)) for each in ("guilty", "guilty", "innocent")]
        await harness.until_queued(len(named))
    assert [(await each).status for each in (first, *named)] == [202, 422, 422, 202]


async def test_grouping_resumes_after_bisection(harness: Harness) -> None:
    await install_trigger(harness, DATA_ERROR)
    await post_in_one_append(harness, "guilty", "innocent")
    harness.recorder.events.clear()
    await post_in_one_append(harness, *["innocent"] * 9)
    assert [each.events for each in harness.recorder.of_type(AppendCommitted)] == [1, 9]


@dataclass
class FakeClock:
    """A clock that records each sleep and advances by it."""

    pauses: list[float] = field(default_factory=list)

    async def sleep(self, seconds: float) -> None:
        self.pauses.append(seconds)

    def runtime(self) -> Runtime:
        """Return a runtime that uses this clock and always draws 0.5."""
        return replace(real_runtime(), monotonic=lambda: sum(self.pauses), draw=lambda: 0.5, sleep=self.sleep)


@pytest.fixture
def clock() -> FakeClock:
    return FakeClock()


@pytest.fixture
async def fake_clock_harness(database_dsn: str, clock: FakeClock) -> AsyncIterator[Harness]:
    """Run a gateway on the fake clock."""
    async with Harness.start(
        database_dsn, runtime=clock.runtime(), retry_window_seconds=RETRY_WINDOW_SECONDS
    ) as created:
        yield created


async def test_deadlock_retries_back_off_exponentially(fake_clock_harness: Harness, clock: FakeClock) -> None:
    await install_trigger(fake_clock_harness, DEADLOCK.format(times=8))
    assert (await fake_clock_harness.post()).status == 202
    planned = [min(MIN_BACKOFF_SECONDS * 2**n, MAX_BACKOFF_SECONDS) for n in range(8)]
    assert clock.pauses == [pause * 0.75 for pause in planned]


async def test_backoff_resets_after_success(fake_clock_harness: Harness, clock: FakeClock) -> None:
    await install_trigger(fake_clock_harness, DEADLOCK.format(times=3))
    await fake_clock_harness.post()
    await fake_clock_harness.sql("select setval('tries', 2)")
    so_far = len(clock.pauses)
    await fake_clock_harness.post()
    assert clock.pauses[so_far:] == [MIN_BACKOFF_SECONDS * 0.75]


async def test_deadlock_retries_stop_after_retry_window(fake_clock_harness: Harness, clock: FakeClock) -> None:
    await install_trigger(fake_clock_harness, DEADLOCK.format(times=ALWAYS))
    reply = await fake_clock_harness.post()
    assert (reply.status, reply.code) == (503, "database_unavailable")
    assert reply.headers["retry-after"] == "1"
    assert RETRY_WINDOW_SECONDS <= sum(clock.pauses) < RETRY_WINDOW_SECONDS + MAX_BACKOFF_SECONDS
    assert await fake_clock_harness.stored_nothing()


async def test_drain_interrupts_deadlock_backoff(database_dsn: str) -> None:
    asleep, forever = asyncio.Event(), asyncio.Event()

    async def sleep(_: float) -> None:
        asleep.set()
        await forever.wait()

    async with Harness.start(database_dsn, runtime=replace(real_runtime(), sleep=sleep)) as harness:
        await install_trigger(harness, DEADLOCK.format(times=ALWAYS))
        posts = [asyncio.create_task(harness.post()) for _ in range(3)]
        async with asyncio.timeout(30):
            await asleep.wait()
        assert await harness.gateway.drain(0.05) == 3
        assert [(await each).code for each in posts] == ["draining"] * 3


@dataclass
class HangingDatabase:
    """A journal whose appends hang until they time out, with a fake clock that advances by the timeout.

    An append times out only after `events` events were submitted and every resolved request has recorded its wait.
    """

    events: int
    now: float = 0.0
    hangs: bool = False
    appends: int = 0
    began: asyncio.Event = field(default_factory=asyncio.Event)
    changed: asyncio.Event = field(default_factory=asyncio.Event)
    submitted: list[Submission] = field(default_factory=list)
    waited: list[float] = field(default_factory=list)

    @property
    def resolved(self) -> int:
        """Return the number of events that have a result."""
        return sum(submission.outcome.done() for submission in self.submitted)

    def install(self, monkeypatch: pytest.MonkeyPatch) -> None:
        """Patch the appender to record submissions, and the journal to hang while `hangs` is set."""
        append, take = Journal.append, Appender.submit

        async def hang(journal: Journal, *arguments: Any, **named: Any) -> Any:
            if not self.hangs:
                return await append(journal, *arguments, **named)
            self.appends += 1
            self.began.set()
            async with asyncio.timeout(30):
                while len(self.submitted) < self.events or len(self.waited) < self.resolved:
                    self.changed.clear()
                    await self.changed.wait()
            self.now = self.appends * APPEND_SECONDS
            raise StoreUnavailable("it hung")

        def record(appender: Appender, submission: Submission) -> None:
            take(appender, submission)
            self.submitted.append(submission)
            self.changed.set()

        monkeypatch.setattr(Journal, "append", hang)
        monkeypatch.setattr(Appender, "submit", record)


async def test_hanging_database_has_bounded_response_time(database_dsn: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """A request that arrives during a hanging append must not also wait for the next append to time out."""
    hanging = HangingDatabase(events=20)

    async def post(harness: Harness, number: int) -> None:
        hanging.now = began = number * APPEND_SECONDS / hanging.events
        reply = await harness.post(event(), ("Idempotency-Key", f"key-{number}"))
        hanging.waited.append(hanging.now - began)
        hanging.changed.set()
        assert (reply.status, reply.code) == (503, "database_unavailable")
        assert "Idempotency-Key" in reply.json()["detail"]

    runtime = replace(real_runtime(), monotonic=lambda: hanging.now)
    async with Harness.start(database_dsn, runtime=runtime) as harness:
        hanging.install(monkeypatch)
        hanging.hangs = True
        async with asyncio.timeout(30), asyncio.TaskGroup() as group:
            group.create_task(post(harness, 0))
            await hanging.began.wait()
            for number in range(1, hanging.events):
                group.create_task(post(harness, number))
        assert (len(hanging.waited), hanging.appends) == (hanging.events, 2)
        assert max(hanging.waited) <= RESPONSE_TIMEOUT_SECONDS
        unavailable = RequestFailed(IngestFailureReason.DATABASE_UNAVAILABLE)
        assert harness.recorder.of_type(RequestFailed) == [unavailable] * hanging.events
        hanging.hangs = False
        assert (await harness.post(event(), ("Idempotency-Key", "key-0"))).status == 202


async def test_read_only_database_is_counted_separately(harness: Harness, database_dsn: str) -> None:
    """This happens with a full disk or after a failover."""
    async with harness.database.connection() as connection:
        name = urlsplit(database_dsn).path[1:]
        await connection.execute(f"alter database {name} set default_transaction_read_only = on")
    async with Harness.start(database_dsn) as standby:
        reply = await standby.post(event())
    assert (reply.status, reply.code) == (503, "database_unavailable")
    assert standby.recorder.of_type(JournalCouldNotWrite) == [JournalCouldNotWrite()]
    assert standby.recorder.of_type(RequestFailed) == [RequestFailed(IngestFailureReason.DATABASE_UNAVAILABLE)]


async def test_full_disk_is_reported_as_one(harness):
    async with harness.database.connection() as connection:
        await connection.execute(
            "create function no_space() returns trigger language plpgsql as 'begin raise disk_full; end';"
            "create trigger no_space before insert on receipts execute function no_space()"
        )
    reply = await harness.post(event())
    assert (reply.status, reply.code) == (503, "database_unavailable")
    assert "disk" in reply.json()["detail"]
    assert harness.recorder.of_type(JournalCouldNotWrite) == [JournalCouldNotWrite()]
