"""A request that Relay aborts is LOCAL only if no byte can have been sent. Otherwise it is CUT_SHORT."""

import socket
from dataclasses import replace
from pathlib import Path

import pytest

from relay.domain.delivery.request import ErrorClass, SendResult
from relay.net.multi import MultiHandle
from tests.net.certificate_authority import CertificateAuthority
from tests.net.conftest import LONG_TIMEOUTS, request, sending
from tests.net.descriptors import limit_descriptors
from tests.support.servers.scripted_dns import Records, ScriptedDns
from tests.support.servers.scripted_server import Peer, ScriptedServer, never_accepting

HOSTNAME = "a.example.test"
SHORT_CLOSE_TIMEOUT = 0.05
LARGE = b"x" * 8_000_000
"""A body that exceeds the socket buffers of both ends."""


def loopback_zone(_name: str, _query_count: int) -> Records:
    return Records(["127.0.0.1"], ttl=60)


def silent(peer: Peer) -> None:
    while peer.read_request() is not None:
        pass


def respond_once(peer: Peer) -> None:
    peer.read_request()
    peer.respond()
    peer.read_request()
    peer.pause(60)


def outcome(result: SendResult) -> tuple[int | None, ErrorClass | None]:
    return result.status_code, result.error_class


async def test_close_cuts_short_received_request() -> None:
    with ScriptedServer(silent) as server:
        async with sending(close_timeout=SHORT_CLOSE_TIMEOUT) as sender:
            (future,) = sender.submit(request(server.url()))
            await server.wait_until_async(lambda: len(server.requests) == 1)
    assert outcome(future.result()) == (None, ErrorClass.CUT_SHORT)


async def test_close_cuts_short_request_on_reused_connection() -> None:
    with ScriptedServer(respond_once) as server:
        async with sending(close_timeout=SHORT_CLOSE_TIMEOUT) as sender:
            assert (await sender.post(server.url())).status_code == 200
            (future,) = sender.submit(request(server.url()))
            await server.wait_until_async(lambda: len(server.requests) == 2)
        assert server.connections == 1
    assert outcome(future.result()) == (None, ErrorClass.CUT_SHORT)


async def test_close_cuts_short_partly_written_request() -> None:
    started = []

    def reading_one_byte(peer):
        started.append(peer.socket.recv(1))
        peer.server.notify()
        peer.pause(60)

    with ScriptedServer(reading_one_byte, receive_buffer=4096) as server:
        async with sending(close_timeout=SHORT_CLOSE_TIMEOUT) as sender:
            (future,) = sender.submit(request(server.url(), LARGE))
            await server.wait_until_async(lambda: bool(started))
    assert outcome(future.result()) == (None, ErrorClass.CUT_SHORT)


async def test_close_cuts_short_partly_written_tls_request(tmp_path: Path) -> None:
    ca = CertificateAuthority()
    limits = replace(LONG_TIMEOUTS, ca_file=ca.bundle(tmp_path))
    started: list[int] = []

    def reading_a_little(peer: Peer) -> None:
        peer.socket.recv(1)
        started.append(peer.number)
        peer.server.notify()
        peer.pause(60)

    context = ca.issue(HOSTNAME).context()
    with (
        ScriptedServer(reading_a_little, tls=context, receive_buffer=4096) as server,
        ScriptedDns(loopback_zone) as dns,
    ):
        async with sending(limits=limits, dns=dns.address, close_timeout=SHORT_CLOSE_TIMEOUT) as sender:
            (future,) = sender.submit(request(server.url(host=HOSTNAME), LARGE))
            await server.wait_until_async(lambda: bool(started))
    assert outcome(future.result()) == (None, ErrorClass.CUT_SHORT)


async def test_close_while_connecting_is_local_error() -> None:
    with never_accepting() as url:
        async with sending(close_timeout=SHORT_CLOSE_TIMEOUT) as sender:
            (future,) = sender.submit(request(url))
    assert outcome(future.result()) == (None, ErrorClass.LOCAL)


async def test_close_during_handshake_is_local_error(tmp_path: Path) -> None:
    limits = replace(LONG_TIMEOUTS, ca_file=CertificateAuthority().bundle(tmp_path))
    client_hellos: list[bytes] = []

    def hanging(peer: Peer) -> None:
        client_hellos.append(peer.socket.recv(100))
        peer.server.notify()
        peer.wait_for_close()

    with ScriptedServer(hanging) as server, ScriptedDns(loopback_zone) as dns:
        async with sending(limits=limits, dns=dns.address, close_timeout=SHORT_CLOSE_TIMEOUT) as sender:
            (future,) = sender.submit(request(f"https://{HOSTNAME}:{server.port}/"))
            await server.wait_until_async(lambda: bool(client_hellos))
    assert outcome(future.result()) == (None, ErrorClass.LOCAL)


async def test_close_while_waiting_for_slot_is_local_error() -> None:
    limits = replace(LONG_TIMEOUTS, connections=1)
    with ScriptedServer(silent) as server:
        async with sending(limits=limits, close_timeout=SHORT_CLOSE_TIMEOUT) as sender:
            futures = sender.submit(*[request(server.url()) for _ in range(2)])
            await server.wait_until_async(lambda: len(server.requests) == 1)
    assert [outcome(each.result())[1] for each in futures] == [ErrorClass.CUT_SHORT, ErrorClass.LOCAL]


async def test_reused_handle_ignores_previous_byte_counts() -> None:
    """libcurl keeps a handle's counters until its next transfer starts."""

    def script(peer: Peer) -> None:
        while peer.read_request() is not None:
            peer.respond(200, b"ok", b"Connection: close")

    with ScriptedServer(script) as server, never_accepting() as url:
        async with sending(close_timeout=SHORT_CLOSE_TIMEOUT) as sender:
            assert (await sender.post(server.url())).status_code == 200
            (future,) = sender.submit(request(url))
    assert outcome(future.result()) == (None, ErrorClass.LOCAL)


async def test_request_sent_after_queueing_is_cut_short() -> None:
    def script(peer: Peer) -> None:
        peer.read_request()
        if peer.number == 0:
            peer.pause(0.2)
            peer.respond(200, b"ok", b"Connection: close")
        else:
            peer.wait_for_close()

    limits = replace(LONG_TIMEOUTS, connections=1)
    with ScriptedServer(script) as server:
        async with sending(limits=limits) as sender:
            first, second = await sender.send_all(request(server.url()), request(server.url(), seconds=3.0))
            assert len(server.requests) == 2
    assert (outcome(first), outcome(second)) == ((200, None), (None, ErrorClass.CUT_SHORT))


async def test_local_error_after_stale_connection_is_cut_short() -> None:
    def script(peer: Peer) -> None:
        peer.read_request()
        peer.respond()
        peer.read_request()
        peer.socket.shutdown(socket.SHUT_RDWR)
        peer.pause(60)  # Keep the descriptor in use.

    with ScriptedServer(script) as server:
        async with sending() as sender:
            assert (await sender.post(server.url())).status_code == 200
            with limit_descriptors(0):
                result = await sender.post(server.url())
            assert len(server.requests) == 2
    assert outcome(result) == (None, ErrorClass.CUT_SHORT)


async def test_multi_handle_error_still_yields_one_result(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    run = MultiHandle.run
    failed: list[bool] = []

    def failing(self: MultiHandle) -> None:
        if not failed:
            failed.append(True)
            raise TypeError("a bug")
        run(self)

    monkeypatch.setattr(MultiHandle, "run", failing)
    with ScriptedServer(silent) as server:
        async with sending(close_timeout=SHORT_CLOSE_TIMEOUT) as sender:
            (future,) = sender.submit(request(server.url()))
            await server.wait_until_async(lambda: len(server.requests) == 1)
            assert [str(error) for _, error in sender.errors] == ["a bug"]
            sender.errors.clear()
    assert outcome(future.result()) == (None, ErrorClass.CUT_SHORT)
