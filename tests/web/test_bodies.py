"""Tests for reading request bodies and sending responses."""

import asyncio
from collections.abc import Iterable

import pytest
from starlette.types import Message, Receive

from relay.web import bodies
from relay.web.bodies import BodyBudget, BodyReader, Disconnected, RequestBody, send_response
from relay.web.errors import ErrorCode, ProblemError
from relay.web.responses import HttpResponse

LIMIT = 10


def pieces(*parts: bytes, complete: bool = True) -> Receive:
    """Return a `receive` callable that yields these chunks, then disconnects unless `complete` is set."""
    messages: list[Message] = [{"type": "http.request", "body": part, "more_body": True} for part in parts]
    if complete:
        messages[-1]["more_body"] = False
    else:
        messages.append({"type": "http.disconnect"})
    remaining = iter(messages)

    async def receive() -> Message:
        return next(remaining)

    return receive


def chunked(receive: Receive) -> RequestBody:
    return RequestBody(receive, content_length=None, chunked=True)


class SendRecorder:
    """An ASGI `send` callable that records its messages."""

    def __init__(self) -> None:
        self.messages: list[Message] = []

    async def __call__(self, message: Message) -> None:
        self.messages.append(message)

    def header(self, name: bytes) -> bytes | None:
        return dict(self.messages[0]["headers"]).get(name)


async def never() -> Message:
    await asyncio.Event().wait()
    raise AssertionError("unreachable")


async def test_chunks_are_joined() -> None:
    assert await chunked(pieces(b"abc", b"", b"defg")).read(LIMIT) == b"abcdefg"


async def test_body_at_limit_is_accepted() -> None:
    assert await chunked(pieces(b"x" * 9, b"y")).read(LIMIT) == b"x" * 9 + b"y"


@pytest.mark.parametrize("parts", [(b"x" * 11,), (b"x" * 10, b"y"), (b"x" * 6, b"y" * 5)])
async def test_body_one_byte_over_limit_is_rejected(parts: Iterable[bytes]) -> None:
    with pytest.raises(ProblemError) as raised:
        await chunked(pieces(*parts)).read(LIMIT)
    assert raised.value.problem.code is ErrorCode.PAYLOAD_TOO_LARGE
    assert raised.value.problem.extra == {"limit_bytes": LIMIT}


async def test_endless_body_is_rejected_soon_after_limit() -> None:
    reads = 0

    async def endless() -> Message:
        nonlocal reads
        reads += 1
        return {"type": "http.request", "body": b"xxxx", "more_body": True}

    with pytest.raises(ProblemError):
        await chunked(endless).read(LIMIT)
    assert reads == 3


async def test_oversized_content_length_is_rejected_unread() -> None:
    with pytest.raises(ProblemError):
        await RequestBody(never, content_length=b"11", chunked=False).read(LIMIT)


@pytest.mark.parametrize("declared", [b"1", b"0", b"junk", b""])
async def test_limit_ignores_declared_length(declared: bytes) -> None:
    with pytest.raises(ProblemError):
        await RequestBody(pieces(b"x" * 11), content_length=declared, chunked=True).read(LIMIT)


async def test_early_disconnect_raises() -> None:
    with pytest.raises(Disconnected):
        await chunked(pieces(b"abc", complete=False)).read(LIMIT)


@pytest.mark.parametrize(
    ("declared", "is_chunked", "ended"),
    [(None, False, True), (b"0", False, True), (b"1", False, False), (None, True, False)],
)
def test_ended_reflects_whether_body_is_expected(declared: bytes | None, is_chunked: bool, ended: bool) -> None:
    assert RequestBody(never, content_length=declared, chunked=is_chunked).ended is ended


async def test_stalled_body_times_out() -> None:
    reader = BodyReader(LIMIT, timeout=0.02, sweep_seconds=0.01)
    with pytest.raises(ProblemError) as raised:
        async with asyncio.timeout(10):
            await reader.read(chunked(never))
    assert raised.value.problem.code is ErrorCode.BODY_TIMEOUT
    task = asyncio.current_task()
    assert task is not None
    assert task.cancelling() == 0


async def test_timeout_of_stalled_body_spares_later_one(monkeypatch: pytest.MonkeyPatch) -> None:
    loop, skipped = asyncio.get_running_loop(), 0.0
    real_time = loop.time
    monkeypatch.setattr(loop, "time", lambda: real_time() + skipped)
    reader = BodyReader(LIMIT, timeout=1_000.0, sweep_seconds=0.01)
    started, proceed = asyncio.Event(), asyncio.Event()

    async def slow() -> Message:
        started.set()
        await proceed.wait()
        return {"type": "http.request", "body": b"late", "more_body": False}

    stalled = asyncio.create_task(reader.read(chunked(never)))
    async with asyncio.timeout(1_230):
        await asyncio.sleep(0)
        skipped = 600.0
        in_time = asyncio.create_task(reader.read(chunked(slow)))
        await started.wait()
        skipped = 1_200.0
        with pytest.raises(ProblemError):
            await stalled
        proceed.set()
        assert await in_time == b"late"


async def test_external_cancellation_propagates() -> None:
    reading = asyncio.create_task(BodyReader(LIMIT).read(chunked(never)))
    await asyncio.wait([reading], timeout=0.01)
    reading.cancel()
    with pytest.raises(asyncio.CancelledError):
        await reading


async def test_response_after_full_read_keeps_connection() -> None:
    request_body, sent = chunked(pieces(b"abc")), SendRecorder()
    await request_body.read(LIMIT)
    await send_response(HttpResponse(202, b"application/json", b"{}"), request_body, sent)
    assert [message["type"] for message in sent.messages] == ["http.response.start", "http.response.body"]
    assert sent.header(b"connection") is None
    assert sent.header(b"content-length") == b"2"


async def test_early_response_is_sent_whole_and_closes_connection() -> None:
    request_body, sent = chunked(pieces(b"a", b"b")), SendRecorder()
    await send_response(HttpResponse(415, b"application/json", b"{}"), request_body, sent)
    assert sent.header(b"connection") == b"close"
    assert [(message.get("body"), message.get("more_body", False)) for message in sent.messages[1:]] == [
        (b"{}", True),
        (b"", False),
    ]
    assert request_body.ended


async def test_discarding_body_has_time_limit() -> None:
    sent = SendRecorder()
    async with asyncio.timeout(10):
        await send_response(HttpResponse(415, b"application/json", b"{}"), chunked(never), sent, discard_seconds=0.01)
    assert sent.messages[-1] == {"type": "http.response.body", "body": b""}


async def test_discarding_body_has_byte_limit() -> None:
    reads = 0

    async def flood() -> Message:
        nonlocal reads
        reads += 1
        return {"type": "http.request", "body": b"x" * 1_000_000, "more_body": True}

    await send_response(HttpResponse(415, b"application/json", b"{}"), chunked(flood), SendRecorder())
    assert reads == bodies.DISCARD_BYTES // 1_000_000 + 1


@pytest.mark.parametrize("declared", [b"14 ", b"0014", b"1, 4", b"what"])
async def test_unparsable_length_still_expects_body(declared: bytes) -> None:
    request_body = RequestBody(pieces(b"abc"), content_length=declared, chunked=False)
    assert not request_body.ended


@pytest.mark.parametrize("declared", [None, b"0", b"00"])
async def test_zero_or_missing_length_means_no_body(declared: bytes | None) -> None:
    assert RequestBody(never, content_length=declared, chunked=False).ended


def slow(*parts: bytes) -> tuple[Receive, asyncio.Event]:
    """Return a `receive` callable that holds back its last chunk until the returned event is set."""
    proceed = asyncio.Event()
    remaining = iter(parts)
    waiting = len(parts)

    async def receive() -> Message:
        nonlocal waiting
        waiting -= 1
        if not waiting:
            await proceed.wait()
        return {"type": "http.request", "body": next(remaining), "more_body": waiting > 0}

    return receive, proceed


async def test_concurrent_bodies_share_byte_budget() -> None:
    budget = BodyBudget(limit=LIMIT)
    reader = BodyReader(LIMIT, budget=budget)
    first, proceed = slow(b"abcdef", b"g")
    reading = asyncio.create_task(reader.read(chunked(first)))
    await asyncio.sleep(0)
    with pytest.raises(ProblemError) as raised:
        await reader.read(chunked(pieces(b"abc", b"defg", b"h")))
    assert raised.value.problem.code is ErrorCode.OVERLOADED
    assert await reader.read(chunked(pieces(b"0123456789"))) == b"0123456789", "a single chunk needs no budget"
    proceed.set()
    assert await reading == b"abcdefg"
    assert budget.bytes == 0
    assert await reader.read(chunked(pieces(b"abc", b"defg", b"h"))) == b"abcdefgh"


async def test_single_body_may_exceed_budget() -> None:
    budget = BodyBudget(limit=3)
    assert await BodyReader(LIMIT, budget=budget).read(chunked(pieces(b"abcd", b"efg", b"h"))) == b"abcdefgh"
    assert budget.bytes == 0


@pytest.mark.parametrize("complete", [True, False])
async def test_failed_read_releases_budget(complete: bool) -> None:
    budget = BodyBudget()
    parts = (b"abcdef", b"ghijklm") if complete else (b"abc",)
    with pytest.raises((ProblemError, Disconnected)):
        await BodyReader(LIMIT, budget=budget).read(chunked(pieces(*parts, complete=complete)))
    assert budget.bytes == 0
