"""Each timeout ends an attempt with its own error class, and only under its own conditions."""

import queue
import socket
import time
from dataclasses import replace

import pytest

from relay.domain.delivery.request import ErrorClass
from tests.net.conftest import PATIENT, SWEEP_SECONDS, request, sending
from tests.support.scripted_server import OK, Peer, ScriptedServer, answering, never_accepting

SILENCE, HOUR = 600.0, 3600.0
SKIPPING = replace(PATIENT, silence_seconds=SILENCE, sweep_seconds=SWEEP_SECONDS)
"""Limits for tests that advance the sender's clock instead of waiting."""

SHORT_SILENCE = replace(SKIPPING, silence_seconds=0.25)
SHORT_CONNECT = replace(SKIPPING, connect_seconds=0.3)

STALL = 1000.0


def silent(peer: Peer) -> None:
    peer.read_request()
    peer.wait_for_close()


async def test_silence_after_the_request_ends_the_attempt() -> None:
    with ScriptedServer(silent) as server:
        async with sending(limits=SHORT_SILENCE) as here:
            began = time.monotonic()
            facts = await here.post(server.url(), seconds=30.0)
            took = time.monotonic() - began
    assert (facts.status_code, facts.error_class) == (None, ErrorClass.SILENCE_TIMEOUT)
    assert facts.phases.first_byte_ms is None
    assert 250 <= facts.phases.total_ms <= took * 1000


async def test_a_request_that_allows_more_silence_than_the_sender_gets_it() -> None:
    def script(peer: Peer) -> None:
        peer.read_request()
        if not peer.pause(0.6):
            peer.answer(200, b"late")

    with ScriptedServer(script) as server:
        async with sending(limits=SHORT_SILENCE) as here:
            facts = await here.send(request(server.url(), seconds=30.0, silence=30.0))
    assert (facts.status_code, facts.error_class, facts.snippet) == (200, None, b"late")


async def test_a_request_that_allows_less_silence_than_the_sender_shortens_nothing() -> None:
    """A short total timeout on an endpoint must not shorten the read timeout."""
    with ScriptedServer(silent) as server:
        async with sending(limits=SHORT_SILENCE) as here:
            facts = await here.send(request(server.url(), seconds=30.0, silence=0.01))
    assert facts.error_class is ErrorClass.SILENCE_TIMEOUT
    assert facts.phases.total_ms >= 250


async def test_a_silence_that_ends_an_attempt_is_told_with_its_length_and_its_setting() -> None:
    with ScriptedServer(silent) as server:
        async with sending(limits=SHORT_SILENCE) as here:
            facts = await here.post(server.url(), seconds=30.0)
    assert "0.25" in facts.detail
    assert "RELAY_READ_TIMEOUT_SECS" in facts.detail
    assert "timeout_seconds" in facts.detail


async def test_silence_in_the_middle_of_a_body_keeps_the_status() -> None:
    sent = []

    def script(peer: Peer) -> None:
        peer.read_request()
        peer.send(b"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nabc")
        sent.append(True)
        peer.server.note()
        peer.wait_for_close()

    with ScriptedServer(script) as server:
        async with sending(limits=SKIPPING) as here:
            (future,) = here.begin(request(server.url()))
            await server.saw(lambda: bool(sent))
            facts = await here.skip_until_done(future, SILENCE)
    assert (facts.status_code, facts.error_class) == (200, ErrorClass.SILENCE_TIMEOUT)
    assert facts.snippet == b"abc"


async def send_in_steps(steps, *, body=b"{}", receive_buffer=None):
    """Run each server step after most of the read timeout has passed, and return the request's result."""
    turns, finished = queue.SimpleQueue(), []

    def script(peer):
        peer.read_head()
        for step in steps:
            finished.append(True)
            peer.server.note()
            turns.get(timeout=30)
            step(peer)

    with ScriptedServer(script, receive_buffer=receive_buffer) as server:
        async with sending(limits=SKIPPING) as here:
            (future,) = here.begin(request(server.url(), body, seconds=HOUR))
            for number in range(1, len(steps) + 1):
                await server.saw(lambda number=number: len(finished) == number)
                await here.skip(0.6 * SILENCE)
                turns.put(True)
            return await future


@pytest.mark.parametrize(
    "pieces",
    [
        [b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n", b"a", b"a", b"a"],
        [b"HTTP/1.1 200 OK\r\nX-Drip: ", b"a", b"a", b"\r\nContent-Length: 0\r\n\r\n"],
    ],
    ids=["body", "head"],
)
async def test_a_drip_is_not_silence(pieces) -> None:
    facts = await send_in_steps([lambda peer, piece=piece: peer.send(piece) for piece in pieces])
    assert (facts.status_code, facts.error_class) == (200, None)


async def test_a_drip_does_not_outlast_the_total_time() -> None:
    def script(peer: Peer) -> None:
        peer.read_request()
        peer.send(b"HTTP/1.1 500 No\r\nContent-Length: 10000\r\n\r\n")
        while not peer.pause(0.1):
            peer.send(b"a")

    with ScriptedServer(script) as server:
        async with sending(limits=PATIENT) as here:
            facts = await here.post(server.url(), seconds=1.5)
    assert (facts.status_code, facts.error_class) == (500, ErrorClass.TOTAL_TIMEOUT)
    assert facts.phases.total_ms > 1400


async def test_no_answer_within_the_total_time_is_told_from_silence() -> None:
    with ScriptedServer(silent) as server:
        async with sending(limits=PATIENT) as here:
            facts = await here.post(server.url(), seconds=0.5)
    assert (facts.status_code, facts.error_class) == (None, ErrorClass.TOTAL_TIMEOUT)


async def test_a_slow_reader_of_a_large_request_is_not_silent() -> None:
    def read_more_than_the_buffer_holds(peer):
        left = 40_000
        while left:
            data = peer.socket.recv(left)
            assert data
            left -= len(data)

    def respond(peer):
        peer.answer(200, b"at once")
        peer.pause(30)

    steps = [read_more_than_the_buffer_holds] * 3 + [respond]
    facts = await send_in_steps(steps, body=b"x" * 250_000, receive_buffer=8 * 1024)
    assert (facts.status_code, facts.snippet) == (200, b"at once")


async def test_a_receiver_that_never_reads_is_silent() -> None:
    def script(peer: Peer) -> None:
        peer.server.stopping.wait(60)

    with ScriptedServer(script, receive_buffer=4096) as server:
        async with sending(limits=SHORT_SILENCE) as here:
            facts = await here.post(server.url(), b"x" * 1_000_000)
    assert (facts.status_code, facts.error_class) == (None, ErrorClass.SILENCE_TIMEOUT)


async def test_a_connection_that_is_never_accepted_ends_in_the_connect_timeout() -> None:
    with never_accepting() as url:
        async with sending(limits=SHORT_CONNECT) as here:
            facts = await here.post(url, seconds=30.0)
    assert (facts.status_code, facts.error_class) == (None, ErrorClass.CONNECT_TIMEOUT)
    assert facts.phases.total_ms > 250
    assert facts.phases.connect_ms is None


@pytest.mark.parametrize("scheme", ["http", "https"])
async def test_connecting_that_may_take_longer_than_silence_ends_in_the_connect_timeout(scheme: str) -> None:
    """A pending TCP connect or TLS handshake ends in the connect timeout, even if that is the longer one."""
    limits = replace(SKIPPING, connect_seconds=0.5, silence_seconds=0.1)
    with never_accepting() as dead, ScriptedServer(silent) as mute:
        async with sending(limits=limits) as here:
            facts = await here.post(dead if scheme == "http" else f"https://127.0.0.1:{mute.port}/", seconds=30.0)
    assert (facts.status_code, facts.error_class) == (None, ErrorClass.CONNECT_TIMEOUT)
    assert facts.phases.total_ms > 450


async def test_a_port_where_nobody_listens_refuses_at_once() -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        port = closed.getsockname()[1]
        async with sending() as here:
            facts = await here.post(f"http://127.0.0.1:{port}/")
    assert (facts.status_code, facts.error_class) == (None, ErrorClass.CONNECT_REFUSED)
    assert "127.0.0.1" in facts.detail


async def test_the_silent_do_not_hold_up_the_others() -> None:
    def script(peer: Peer) -> None:
        while (received := peer.read_request()) is not None:
            if received.body == b"silent":
                peer.wait_for_close()
                return
            peer.answer()

    with ScriptedServer(script) as server:
        async with sending(limits=SKIPPING) as here:
            silent_ones = here.begin(*[request(server.url(), b"silent", seconds=30.0) for _ in range(20)])
            facts = await here.send_all(*[request(server.url(), b"well") for _ in range(50)])
            assert {each.status_code for each in facts} == {200}
            assert not any(each.done() for each in silent_ones)
            for each in silent_ones:
                assert (await here.skip_until_done(each, SILENCE)).error_class is ErrorClass.SILENCE_TIMEOUT


@pytest.mark.slow
async def test_a_drip_every_three_seconds_is_not_silence_to_libcurl() -> None:
    """libcurl's own timer would abort the transfer after seven seconds."""

    def script(peer: Peer) -> None:
        peer.read_request()
        peer.send(b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n")
        for _ in range(3):
            if peer.pause(3.0):
                return
            peer.send(b"a")

    with ScriptedServer(script) as server:
        async with sending() as here:
            facts = await here.post(server.url(), seconds=30.0)
    assert (facts.status_code, facts.error_class, facts.snippet) == (200, None, b"aaa")


async def test_a_response_that_came_while_this_process_stood_still_counts() -> None:
    with ScriptedServer(answering(OK)) as server:
        async with sending(limits=replace(SKIPPING, stall_seconds=STALL)) as here:
            (future,) = here.begin(request(server.url()))
            here.skipped += 2 * STALL
            facts = await future
    assert (facts.status_code, facts.error_class) == (200, None)


async def test_time_that_this_process_lost_is_not_blamed_on_the_endpoint() -> None:
    """The process stalls for longer than any limit. No timeout is reported, because the outcome is unknown."""
    with ScriptedServer(silent) as server:
        async with sending(limits=replace(SKIPPING, stall_seconds=STALL)) as here:
            (future,) = here.begin(request(server.url(), seconds=0.5))
            here.skipped += 2 * STALL
            facts = await future
    assert facts.error_class is (ErrorClass.CUT_SHORT if server.requests else ErrorClass.LOCAL)


async def test_a_connection_that_was_not_made_while_this_process_stood_still_is_no_fault_of_the_endpoint() -> None:
    with never_accepting() as url:
        async with sending(limits=replace(SHORT_CONNECT, stall_seconds=STALL)) as here:
            (future,) = here.begin(request(url))
            here.skipped += 2 * STALL
            facts = await future
            later = await here.post(url)
    assert (facts.status_code, facts.error_class) == (None, ErrorClass.LOCAL)
    assert later.error_class is ErrorClass.CONNECT_TIMEOUT


async def test_an_endpoint_that_is_silent_after_a_stall_is_silent() -> None:
    with ScriptedServer(silent) as server:
        async with sending(limits=replace(SKIPPING, stall_seconds=STALL)) as here:
            (future,) = here.begin(request(server.url()))
            await server.saw(lambda: len(server.requests) == 1)
            await here.skip(2 * STALL)
            await here.skip(0.6 * SILENCE)
            assert not future.done(), "the read timeout must count from the end of the stall"
            facts = await here.skip_until_done(future, 0.6 * SILENCE)
    assert facts.error_class is ErrorClass.SILENCE_TIMEOUT
