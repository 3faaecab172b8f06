"""Servers that send endless response framing are cut off and do not block other requests."""

from collections import deque
from collections.abc import Iterator
from dataclasses import replace

import pytest

from relay.domain.delivery.request import ErrorClass
from tests.net.conftest import LONG_TIMEOUTS, SWEEP_SECONDS, request, sending
from tests.support.servers.scripted_server import OK, Peer, ScriptedServer, responding

CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
FLOODS = [
    pytest.param(CHUNKED + b"1;", b"e" * 65536, id="endless chunk extension"),
    pytest.param(CHUNKED, b"1;" + b"e" * 65536 + b"\r\nx\r\n", id="chunk extension per byte"),
]
LONG_TIMEOUT_SECONDS = 100.0
"""A timeout long enough that a slow machine is not mistaken for starvation."""
UNLIMITED = replace(
    LONG_TIMEOUTS, framing_bytes=1 << 60, connect_seconds=LONG_TIMEOUT_SECONDS, silence_seconds=LONG_TIMEOUT_SECONDS
)
TOTAL_SECONDS = 20.0


MAX_FLOOD_BYTES = 32 * 1024 * 1024
"""Much of this fits in kernel buffers. One unchecked second would let ten times as much through."""


def send_forever(peer: Peer, chunk: bytes) -> Iterator[int]:
    """Send until the connection closes, yielding the size of each write."""
    while True:
        peer.send(chunk)
        yield len(chunk)


@pytest.mark.parametrize(("head", "chunk"), FLOODS)
async def test_flooding_sockets_do_not_starve_others(head: bytes, chunk: bytes) -> None:
    """Each event loop wakeup has time for only one socket here."""

    def flood(peer: Peer) -> None:
        peer.read_request()
        peer.send(head)
        deque(send_forever(peer, chunk), maxlen=0)

    with ScriptedServer(flood) as flooding, ScriptedServer(responding(OK)) as healthy:
        async with sending(limits=replace(UNLIMITED, busy_seconds=-1.0), close_timeout=0.1) as harness:
            floods = harness.submit(*[request(flooding.url(), seconds=LONG_TIMEOUT_SECONDS) for _ in range(3)])
            await flooding.wait_until_async(lambda: len(flooding.requests) == 3)
            for _ in range(3):
                result = await harness.post(healthy.url(), seconds=LONG_TIMEOUT_SECONDS)
                assert result.status_code == 200, result
            assert not [each for each in floods if each.done()]


@pytest.mark.parametrize("kept", [False, True], ids=["new", "kept"])
@pytest.mark.parametrize(("head", "chunk"), FLOODS)
async def test_endless_framing_is_aborted_before_timeout(head: bytes, chunk: bytes, kept: bool) -> None:
    """The status code that was already received is kept."""

    sent = 0

    def flood(peer: Peer) -> None:
        nonlocal sent
        if kept:
            peer.read_request()
            peer.send(OK)
        peer.read_request()
        peer.send(head)
        for size in send_forever(peer, chunk):
            sent += size

    with ScriptedServer(flood) as server:
        async with sending() as harness:
            if kept:
                await harness.post(server.url())
            result = await harness.post(server.url(), seconds=TOTAL_SECONDS)
            await server.wait_until_async(lambda: server.finished_scripts == 1)
        assert server.connections == 1
    assert (result.status_code, result.error_class) == (200, ErrorClass.PROTOCOL), result
    assert sent < MAX_FLOOD_BYTES


async def test_earlier_responses_do_not_count_toward_framing_limit() -> None:
    """Only slow responses are checked, and one within the limit may finish."""
    limits = replace(LONG_TIMEOUTS, framing_bytes=65_536, sweep_seconds=SWEEP_SECONDS)
    request_count = 0

    def script(peer: Peer) -> None:
        nonlocal request_count
        while peer.read_request() is not None:
            request_count += 1
            if request_count == 11:
                peer.pause(0.2)
            peer.respond(200, b"x" * 60_000)

    with ScriptedServer(script) as server:
        async with sending(limits=limits) as harness:
            for _ in range(10):
                assert (await harness.post(server.url())).error_class is None
            slow = await harness.post(server.url())
        assert server.connections == 1
    assert (slow.status_code, slow.error_class) == (200, None), slow
    assert slow.phases.total_ms >= 200
