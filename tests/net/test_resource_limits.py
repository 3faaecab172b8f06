"""The sender's limits on descriptors and connections, and its shutdown."""

import asyncio
import json
import logging
import resource
import select
import socket
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from itertools import product
from pathlib import Path

import pycurl
import pytest

from relay.domain.delivery.request import ErrorClass, SendResult
from relay.domain.egress.policy import EgressPolicy
from relay.net import HttpSender, SendLimits
from relay.net.multi import ACTIONS
from tests.net.conftest import (
    LONG_TIMEOUTS,
    ONE_ADDRESS,
    PERMISSIVE_POLICY,
    open_descriptors,
    request,
    sending,
)
from tests.net.descriptors import limit_descriptors
from tests.support.certificates import issue
from tests.support.servers.scripted_dns import NxDomain, Records, ScriptedDns
from tests.support.servers.scripted_server import OK, Peer, ScriptedServer, never_accepting, responding


def on_loopback(_name, _query_count):
    return Records(["127.0.0.1"], ttl=60)


async def test_failed_sends_free_their_slots() -> None:
    limits = replace(LONG_TIMEOUTS, connections=10, connections_per_host=10)
    with socket.socket() as closed, ScriptedServer(responding(OK)) as server, never_accepting() as dead:
        closed.bind(("127.0.0.1", 0))
        failures = {
            f"http://127.0.0.1:{closed.getsockname()[1]}/": ErrorClass.CONNECT_REFUSED,
            "http://missing.test:81/": ErrorClass.DNS_FAILED,
            server.url(host="127.0.0.2"): ErrorClass.REFUSED_ADDRESS,
            "ftp://x/": ErrorClass.REFUSED_URL,
            dead: ErrorClass.TOTAL_TIMEOUT,
        }
        async with sending(policy=ONE_ADDRESS, limits=limits) as harness:
            burst = await harness.send_all(*[request(url, seconds=0.2) for url in [*failures] * 30])
            assert ErrorClass.LOCAL in {each.error_class for each in burst}, "some requests must find no free slot"
            # On a busy machine, any request of the burst may time out first, so each failure is also checked alone.
            for url, expected in failures.items():
                assert (await harness.post(url, seconds=0.5 if url == dead else 30.0)).error_class is expected
            assert (await harness.post(server.url())).status_code == 200
            assert harness.sender.in_flight == 0


async def test_requests_over_connection_limit_wait_and_are_sent() -> None:
    limits = replace(LONG_TIMEOUTS, connections=4, connections_per_host=4)
    with ScriptedServer(responding(OK)) as server:
        async with sending(limits=limits) as harness:
            results = await harness.send_all(*[request(server.url(), b"%d" % n) for n in range(100)])
    assert {each.status_code for each in results} == {200}
    assert server.connections <= 4
    assert sorted(int(each.body) for each in server.requests) == list(range(100))


async def test_saturated_host_does_not_block_another() -> None:
    def slow(peer: Peer) -> None:
        peer.read_request()
        peer.wait_for_close()

    limits = replace(LONG_TIMEOUTS, connections=8, connections_per_host=4)
    with ScriptedServer(slow) as full, ScriptedServer(responding(OK)) as other:
        async with sending(limits=limits, close_timeout=0.0) as harness:
            waiting = harness.submit(*[request(full.url()) for _ in range(20)])
            results = await harness.send_all(*[request(other.url()) for _ in range(20)])
            assert {each.status_code for each in results} == {200}
            await full.wait_until_async(lambda: len(full.requests) == 4)
            assert not any(each.done() for each in waiting)
        assert full.connections == 4


async def test_timeout_waiting_for_slot_is_local_error() -> None:
    def slow(peer: Peer) -> None:
        peer.read_request()
        peer.wait_for_close()

    limits = replace(LONG_TIMEOUTS, connections=2, connections_per_host=2)
    with ScriptedServer(slow) as server:
        async with sending(limits=limits) as harness:
            results = await harness.send_all(*[request(server.url(), seconds=1.0) for _ in range(4)])
    assert sorted(str(each.error_class) for each in results) == ["local", "local", "total_timeout", "total_timeout"]
    assert server.connections == 2


async def test_slot_freed_by_read_timeout_goes_to_next_request(short_read_timeout: SendLimits) -> None:
    def silent(peer: Peer) -> None:
        peer.read_request()
        peer.wait_for_close()

    limits = replace(short_read_timeout, connections=1, connections_per_host=1)
    with ScriptedServer(silent) as server, ScriptedServer(responding(OK)) as other:
        async with sending(limits=limits) as harness:
            first, second = await harness.send_all(request(server.url()), request(other.url(), silence=30.0))
    assert (first.error_class, second.status_code) == (ErrorClass.SILENCE_TIMEOUT, 200)


async def test_keep_alive_connections_stay_within_limit() -> None:
    limits = replace(LONG_TIMEOUTS, connections=16, connections_per_host=4)
    with ScriptedServer(responding(OK)) as server, ScriptedDns(on_loopback) as dns:
        async with sending(limits=limits, dns=dns.address) as harness:
            await harness.post(server.url(host="first.test"))
            before = open_descriptors()
            for block in range(3):
                urls = [server.url(host=f"h{block}-{n}.test") for n in range(1, 31)]
                results = await harness.send_all(*[request(url) for url in urls])
                assert {each.status_code for each in results} == {200}
            # Both ends of each connection are in this process, and the server's threads may lag behind.
            await server.wait_until_async(lambda: open_descriptors() <= before + 2 * 16 + 8)


async def test_abnormal_responses_leak_no_descriptors() -> None:
    def misbehave(peer: Peer) -> None:
        received = peer.read_request()
        kind = int(received.body) % 5 if received else 0
        if kind == 0:
            peer.reset()
        elif kind == 1:
            peer.send(b"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf")
        elif kind == 2:
            peer.send(b"HTTP/1.1 200 OK\r\n\r\n" + b"x" * 200_000)
        elif kind == 3:
            peer.send(OK + b"stray")
            peer.wait_for_close()
        else:
            peer.send(b"nonsense\r\n\r\n")

    with ScriptedServer(misbehave) as server:
        async with sending() as harness:
            await harness.send_all(*[request(server.url(), b"%d" % n) for n in range(50)])
            before = open_descriptors()
            for _ in range(3):
                await harness.send_all(*[request(server.url(), b"%d" % n) for n in range(50)])
            await server.wait_until_async(lambda: open_descriptors() <= before + 20)


HOSTS = 5_000
FEW_DESCRIPTORS = 256


@contextmanager
def odd_server(directory: Path) -> Iterator[tuple[dict[str, int], Path]]:
    """Run the misbehaving server and yield its ports and CA file."""
    issued = issue(directory, "*.example.test")
    command = [sys.executable, str(Path(__file__).with_name("odd_server.py")), str(issued.certificate), str(issued.key)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        yield json.loads(process.stdout.readline()), issued.ca_file


@pytest.mark.slow
async def test_thousands_of_hosts_stay_within_descriptor_limit(tmp_path: Path) -> None:
    """The 5,000 hosts skip TLS shutdown, leave a body unread, hang in the handshake, reset, or respond normally."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    with odd_server(tmp_path) as (ports, ca), ScriptedDns(on_loopback) as dns:
        reset, unread, healthy = ("http", "plain", "reset"), ("http", "plain", "unread"), ("http", "plain", "ok")
        never, over_tls = ("https", "mute", "never"), ("https", "tls", "ok")
        modes = [reset, unread, over_tls, healthy, reset, unread, over_tls, healthy, never, healthy]
        limits = replace(LONG_TIMEOUTS, connect_seconds=1.0, connections=96, connections_per_host=32, ca_file=ca)
        async with sending(limits=limits, dns=dns.address) as harness:
            before, peak = open_descriptors(), 0
            resource.setrlimit(resource.RLIMIT_NOFILE, (FEW_DESCRIPTORS, hard))
            try:
                outcomes: Counter[tuple[str, object]] = Counter()
                for start in range(0, HOSTS, 250):
                    batch = [(n, modes[n % 10]) for n in range(start, start + 250)]
                    urls = [f"{s}://h{n}.example.test:{ports[p]}/{path}" for n, (s, p, path) in batch]
                    for (_, (_, _, path)), result in zip(
                        batch, await harness.send_all(*[request(url, seconds=20.0) for url in urls]), strict=True
                    ):
                        outcomes[path, result.error_class or result.status_code] += 1
                    peak = max(peak, open_descriptors())
            finally:
                resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    assert outcomes.total() == HOSTS
    # On an overloaded machine, some requests end with these errors regardless of the host.
    overload_errors = {ErrorClass.LOCAL, ErrorClass.CUT_SHORT, ErrorClass.DNS_TIMEOUT, ErrorClass.CONNECT_TIMEOUT}
    overload_errors |= {ErrorClass.TOTAL_TIMEOUT}
    expected = {("reset", ErrorClass.RESET), ("unread", 200), ("never", ErrorClass.CONNECT_TIMEOUT), ("ok", 200)}
    assert {outcome for outcome in outcomes if outcome[1] not in overload_errors} == {
        outcome for outcome in expected if outcome[1] not in overload_errors
    }
    assert expected <= set(outcomes)
    assert peak <= before + 96 + 8


@pytest.mark.parametrize("free", [0, 1])
async def test_descriptor_exhaustion_is_temporary_local_error(free: int) -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            assert (await harness.post(server.url())).status_code == 200
            with limit_descriptors(free):
                results = await harness.send_all(*[request(server.url()) for _ in range(5)])
            # One request used the keep-alive connection.
            assert sorted(str(each.error_class) for each in results) == ["None", "local", "local", "local", "local"]
            assert (await harness.post(server.url())).status_code == 200
            results = await harness.send_all(*[request(server.url()) for _ in range(5)])
            assert {each.status_code for each in results} == {200}


async def test_close_waits_for_requests_in_flight() -> None:
    def slow(peer: Peer) -> None:
        peer.read_request()
        peer.pause(0.3)
        peer.respond()

    with ScriptedServer(slow) as server:
        async with sending(close_timeout=30.0) as harness:
            (future,) = harness.submit(request(server.url()))
        assert future.result().status_code == 200


async def test_close_reports_unfinished_requests() -> None:
    def silent(peer: Peer) -> None:
        peer.read_request()
        peer.wait_for_close()

    with ScriptedServer(silent) as server, ScriptedDns(lambda _name, _query_count: NxDomain()) as dns:
        before = open_descriptors()
        limits = replace(LONG_TIMEOUTS, connections=2)
        async with sending(limits=limits, dns=dns.address, close_timeout=0.1) as harness:
            futures = harness.submit(*[request(server.url()) for _ in range(4)])
            await server.wait_until_async(lambda: len(server.requests) == 2)
        # If `close` had waited, these would be timeouts.
        active, queued = [ErrorClass.CUT_SHORT] * 2, [ErrorClass.LOCAL] * 2
        assert [each.result().error_class for each in futures] == active + queued
        await server.wait_until_async(lambda: open_descriptors() <= before + 6)


async def test_closed_sender_rejects_requests() -> None:
    async with sending() as harness:
        pass
    with pytest.raises(RuntimeError):
        harness.sender.submit([(1, request("http://127.0.0.1/"))])


async def test_result_callback_error_is_logged_and_sending_continues(caplog: pytest.LogCaptureFixture) -> None:
    delivered: list[SendResult] = []
    done = asyncio.Event()

    def on_results(batch: list[tuple[int, SendResult]]) -> None:
        done.set()
        for number, result in batch:
            if number == 0:
                raise ValueError("a bug")
            delivered.append(result)

    caplog.set_level(logging.ERROR)
    sender: HttpSender[int] = HttpSender(
        policy=PERMISSIVE_POLICY, limits=LONG_TIMEOUTS, clock=time.monotonic, on_results=on_results
    )
    await sender.start()
    with ScriptedServer(responding(OK)) as server:
        for number in range(2):
            sender.submit([(number, request(server.url()))])
            await asyncio.wait_for(done.wait(), 30)
            done.clear()
        await sender.close(1.0)
    assert [each.status_code for each in delivered] == [200]
    assert [type(record.exc_info[1]) for record in caplog.records] == [ValueError]


async def test_results_are_never_delivered_inside_submit() -> None:
    inside = False

    def on_results(batch: list[tuple[int, SendResult]]) -> None:
        assert not inside
        done.set()

    done = asyncio.Event()
    policy = EgressPolicy()
    sender: HttpSender[int] = HttpSender(
        policy=policy, limits=LONG_TIMEOUTS, clock=time.monotonic, on_results=on_results
    )
    await sender.start()
    inside = True
    sender.submit([(0, request("http://127.0.0.1/"))])
    inside = False
    await asyncio.wait_for(done.wait(), 30)
    await sender.close(1.0)


async def test_socket_missing_from_epoll_is_registered_again() -> None:
    """This should never happen, but the request would hang and the endpoint would be blamed."""
    go = threading.Event()

    def script(peer: Peer) -> None:
        peer.read_request()
        go.wait(30)
        peer.respond()

    with ScriptedServer(script) as server:
        async with sending() as harness:
            (future,) = harness.submit(request(server.url(), seconds=30.0))
            await server.wait_until_async(lambda: len(server.requests) == 1)
            multi = harness.sender._multi
            for fd in list(multi._watched):
                multi._poller._epoll.unregister(fd)
            go.set()
            result = await future
    assert result.status_code == 200


async def test_descriptor_reuse_loses_no_response() -> None:
    """Descriptor numbers are reused constantly here. Confusing two of them would lose a response."""

    def script(peer: Peer) -> None:
        for number in range(peer.number % 4 + 1):
            received = peer.read_request()
            if received is None:
                return
            stray = b"stray" if peer.number % 7 == 0 and number == 1 else b""
            size = len(received.body)
            peer.send(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s%s" % (size, received.body, stray))

    limits = replace(LONG_TIMEOUTS, connections=12, connections_per_host=12)
    with ScriptedServer(script) as server, ScriptedDns(on_loopback) as dns:
        async with sending(limits=limits, dns=dns.address) as harness:
            for block in range(8):
                requests = [request(server.url(host=f"h{n % 5}.test"), b"%d.%d" % (block, n)) for n in range(40)]
                results = await harness.send_all(*requests)
                assert [each for each, sent in zip(results, requests, strict=True) if each.snippet != sent.body] == []


def test_every_epoll_event_maps_to_libcurl_action() -> None:
    every = (select.EPOLLIN, select.EPOLLPRI, select.EPOLLOUT, select.EPOLLERR, select.EPOLLHUP)
    assert sum(every) == 31
    for bits in product((False, True), repeat=len(every)):
        events = sum(event for event, is_set in zip(every, bits, strict=True) if is_set)
        action = ACTIONS[events]
        assert bool(action & pycurl.CSELECT_IN) is bool(events & select.EPOLLIN)
        assert bool(action & pycurl.CSELECT_OUT) is bool(events & select.EPOLLOUT)
        assert bool(action & pycurl.CSELECT_ERR) is bool(events & (select.EPOLLERR | select.EPOLLHUP))
