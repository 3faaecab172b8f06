"""Idle connections are kept beyond the limit on active requests, within the pool's size and the open file limit."""

import resource
import threading
from contextlib import ExitStack
from dataclasses import replace

import pycurl
import pytest

from relay.domain.delivery.request import ErrorClass
from relay.net import progress, pruner
from tests.net.conftest import LONG_TIMEOUTS, SWEEP_SECONDS, request, sending
from tests.support.servers.scripted_dns import Records, ScriptedDns
from tests.support.servers.scripted_server import OK, ScriptedServer, responding


def on_loopback(_name, _query_count):
    return Records(["127.0.0.1"], ttl=60)


def set_limit(monkeypatch, kind, value):
    real = resource.getrlimit
    monkeypatch.setattr(resource, "getrlimit", lambda each: (value, value) if each == kind else real(each))


async def visit(harness, server, hosts):
    """Send a request to each of that many hostnames in turn. Hostnames never share a connection."""
    for number in range(hosts):
        assert (await harness.post(server.url(host=f"h{number}.test"))).status_code == 200


@pytest.mark.parametrize(("pool", "reconnects"), [(8, False), (7, True)])
async def test_idle_connections_are_kept_up_to_the_pool_size(pool, reconnects):
    with ScriptedServer(responding(OK)) as server, ScriptedDns(on_loopback) as dns:
        async with sending(limits=replace(LONG_TIMEOUTS, connections=2, pool=pool), dns=dns.address) as harness:
            await visit(harness, server, 8)
            await visit(harness, server, 8)
    # libcurl compares ages in milliseconds, so the connection that it closes varies.
    assert (server.connections > 8) == reconnects


async def test_full_pool_admits_every_active_request_and_no_more():
    def holding(peer):
        peer.read_request()
        peer.wait_for_close()

    limits = replace(LONG_TIMEOUTS, connections=3, pool=8)
    with ScriptedServer(responding(OK)) as quick, ScriptedServer(holding) as slow, ScriptedDns(on_loopback) as dns:
        async with sending(limits=limits, dns=dns.address, close_timeout=0.0) as harness:
            await visit(harness, quick, 8)
            futures = harness.submit(*[request(slow.url()) for _ in range(5)])
            await slow.wait_until_async(lambda: len(slow.requests) == 3)
            await quick.wait_until_async(lambda: quick.finished_scripts == 3)
    assert [each.result().error_class for each in futures] == [ErrorClass.CUT_SHORT] * 3 + [ErrorClass.LOCAL] * 2


async def test_pool_is_at_most_a_quarter_of_the_open_file_limit(monkeypatch):
    # A real limit that small would be below the descriptors that the test run has open.
    set_limit(monkeypatch, resource.RLIMIT_NOFILE, 20)
    with ScriptedServer(responding(OK)) as server, ScriptedDns(on_loopback) as dns:
        async with sending(limits=replace(LONG_TIMEOUTS, connections=2, pool=100), dns=dns.address) as harness:
            for hosts, opened in ((5, 5), (5, 5), (6, 6)):
                await visit(harness, server, hosts)
                assert server.connections == opened
            await visit(harness, server, 6)
            assert server.connections > 6


def answering_until_closed(peer):
    peer.read_request()
    peer.respond()
    peer.wait_for_close()


async def test_rarely_used_connections_stay_open_while_the_pool_has_space():
    limits = replace(LONG_TIMEOUTS, connections=2, pool=8)
    with (
        ScriptedServer(responding(OK)) as rare,
        ScriptedServer(responding(OK)) as busy,
        ScriptedDns(on_loopback) as dns,
    ):
        async with sending(limits=limits, dns=dns.address) as harness:
            await visit(harness, rare, 7)
            for _ in range(30):
                await visit(harness, busy, 1)
            await visit(harness, rare, 7)
    assert (rare.connections, busy.connections) == (7, 1)


async def test_hanging_requests_do_not_displace_connections_in_use():
    def holding(peer):
        peer.read_request()
        peer.wait_for_close()

    limits = replace(LONG_TIMEOUTS, connections=4, pool=8)
    with ScriptedServer(responding(OK)) as quick, ScriptedServer(holding) as slow, ScriptedDns(on_loopback) as dns:
        async with sending(limits=limits, dns=dns.address, close_timeout=0.0) as harness:
            harness.submit(*[request(slow.url()) for _ in range(3)])
            await slow.wait_until_async(lambda: len(slow.requests) == 3)
            for _ in range(6):
                await visit(harness, quick, 5)
    assert quick.connections == 5


async def test_expired_connection_is_closed_without_another_request():
    with ScriptedServer(answering_until_closed) as server:
        async with sending(limits=replace(LONG_TIMEOUTS, idle_seconds=1)) as harness:
            await harness.post(server.url())
            await server.wait_until_async(lambda: server.finished_scripts == 1)
    assert (server.connections, len(server.requests)) == (1, 1)


async def test_pruning_keeps_every_usable_connection_of_a_full_pool(monkeypatch):
    monkeypatch.setattr(pruner, "PRUNE_SECONDS", SWEEP_SECONDS)
    with ScriptedServer(responding(OK)) as server, ScriptedDns(on_loopback) as dns:
        async with sending(limits=replace(LONG_TIMEOUTS, connections=2, pool=4), dns=dns.address) as harness:
            await visit(harness, server, 4)
            await harness.skip(0.0)
            await visit(harness, server, 4)
    assert (server.connections, len(server.requests)) == (4, 8)


async def test_slow_request_searches_the_pool_for_its_socket_once(monkeypatch):
    searches, release, search = [], threading.Event(), progress.socket_of

    def script(peer):
        peer.read_request()
        peer.respond()
        peer.read_request()
        release.wait(30)
        peer.respond()

    with ScriptedServer(script) as server:
        async with sending(limits=replace(LONG_TIMEOUTS, sweep_seconds=SWEEP_SECONDS)) as harness:
            await harness.post(server.url())
            monkeypatch.setattr(progress, "socket_of", lambda curl: searches.append(curl) or search(curl))
            (future,) = harness.submit(request(server.url()))
            await harness.skip(1.0)
            await harness.skip(1.0)
            release.set()
            assert (await future).status_code == 200
    assert len(searches) <= 1


def test_cached_socket_follows_the_handle_to_another_connection():
    curl, sockets = pycurl.Curl(), []
    cache = progress.SocketCache(curl)
    curl.setopt(pycurl.PROXY, "")
    curl.setopt(pycurl.POSTFIELDS, b"{}")
    curl.setopt(pycurl.WRITEFUNCTION, len)
    with ExitStack() as stack:
        first, second = (stack.enter_context(ScriptedServer(responding(OK))) for _ in range(2))
        stack.callback(curl.close)
        for server in (first, second, first):
            curl.setopt(pycurl.URL, server.url())
            curl.perform()
            assert cache.get() == progress.socket_of(curl)
            sockets.append(cache.get())
    assert sockets[0] == sockets[2] != sockets[1]
