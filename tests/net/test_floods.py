"""Servers that send endless response framing are cut off and do not block other requests."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from dataclasses import replace

import pytest

from relay.domain.delivery.request import ErrorClass
from tests.net.conftest import PATIENT, SWEEP_SECONDS, request, sending
from tests.support.scripted_server import OK, Peer, ScriptedServer, answering

CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
FLOODS = [
    pytest.param(CHUNKED + b"1;", b"e" * 65536, id="endless chunk extension"),
    pytest.param(CHUNKED, b"1;" + b"e" * 65536 + b"\r\nx\r\n", id="chunk extension per byte"),
]
TURN_SECONDS = 100.0
"""A timeout long enough that a slow machine is not mistaken for starvation."""
ENDLESS = replace(PATIENT, framing_bytes=1 << 60, connect_seconds=TURN_SECONDS, silence_seconds=TURN_SECONDS)
TOTAL_SECONDS = 20.0


MOST_POURED = 32 * 1024 * 1024
"""Much of this fits in kernel buffers. One unchecked second would let ten times as much through."""


def pour(peer: Peer, water: bytes) -> Iterator[int]:
    """Send until the connection closes, yielding the size of each write."""
    while True:
        peer.send(water)
        yield len(water)


@pytest.mark.parametrize(("head", "water"), FLOODS)
async def test_sockets_that_always_have_more_take_turns_with_the_others(head: bytes, water: bytes) -> None:
    """Each event loop wakeup has time for only one socket here."""

    def flood(peer: Peer) -> None:
        peer.read_request()
        peer.send(head)
        deque(pour(peer, water), maxlen=0)

    with ScriptedServer(flood) as flooding, ScriptedServer(answering(OK)) as healthy:
        async with sending(limits=replace(ENDLESS, busy_seconds=-1.0), close_within=0.1) as here:
            floods = here.begin(*[request(flooding.url(), seconds=TURN_SECONDS) for _ in range(3)])
            await flooding.saw(lambda: len(flooding.requests) == 3)
            for _ in range(3):
                facts = await here.post(healthy.url(), seconds=TURN_SECONDS)
                assert facts.status_code == 200, facts
            assert not [each for each in floods if each.done()]


@pytest.mark.parametrize("kept", [False, True], ids=["new", "kept"])
@pytest.mark.parametrize(("head", "water"), FLOODS)
async def test_an_answer_whose_framing_has_no_end_is_ended_long_before_its_time(
    head: bytes, water: bytes, kept: bool
) -> None:
    """The status code that was already received is kept."""

    sent = 0

    def flood(peer: Peer) -> None:
        nonlocal sent
        if kept:
            peer.read_request()
            peer.send(OK)
        peer.read_request()
        peer.send(head)
        for poured in pour(peer, water):
            sent += poured

    with ScriptedServer(flood) as server:
        async with sending() as here:
            if kept:
                await here.post(server.url())
            facts = await here.post(server.url(), seconds=TOTAL_SECONDS)
            await server.saw(lambda: server.ended == 1)
        assert server.connections == 1
    assert (facts.status_code, facts.error_class) == (200, ErrorClass.PROTOCOL), facts
    assert sent < MOST_POURED


async def test_what_earlier_answers_brought_does_not_count() -> None:
    """Only slow responses are checked, and one within the limit may finish."""
    limits = replace(PATIENT, framing_bytes=65_536, sweep_seconds=SWEEP_SECONDS)
    asked = 0

    def script(peer: Peer) -> None:
        nonlocal asked
        while peer.read_request() is not None:
            asked += 1
            if asked == 11:
                peer.pause(0.2)
            peer.answer(200, b"x" * 60_000)

    with ScriptedServer(script) as server:
        async with sending(limits=limits) as here:
            for _ in range(10):
                assert (await here.post(server.url())).error_class is None
            slow = await here.post(server.url())
        assert server.connections == 1
    assert (slow.status_code, slow.error_class) == (200, None), slow
    assert slow.phases.total_ms >= 200
