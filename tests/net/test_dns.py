"""DNS lookups are shared, checked as a whole and pinned, and they never block other requests."""

import asyncio
import errno
import itertools
import socket
from dataclasses import replace
from typing import Any

import pytest

from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.policy import EgressPolicy
from relay.net import HttpSender, SendLimits, connection_setup
from relay.net.resolver import Resolver
from tests.net.conftest import LONG_TIMEOUTS, ONE_ADDRESS, request, sending
from tests.support.servers.scripted_dns import (
    AAAA,
    A,
    DnsResponse,
    NoResponse,
    NxDomain,
    Records,
    ScriptedDns,
    ServFail,
    Zone,
)
from tests.support.servers.scripted_server import OK, Peer, ScriptedServer, responding
from tests.support.variants import slow_after


def always(dns_response: DnsResponse) -> Zone:
    return lambda _name, _query_count: dns_response


def with_dns_timeout(seconds: float) -> SendLimits:
    return replace(LONG_TIMEOUTS, resolver=replace(LONG_TIMEOUTS.resolver, timeout_seconds=seconds))


async def test_unresolvable_hostnames_do_not_block_others() -> None:
    """Forty hostnames never resolve and are each requested several times. One hostname resolves."""

    def zone(name: str, _query_count: int) -> DnsResponse:
        return NoResponse() if name.startswith("dead") else Records(["127.0.0.1"], ttl=60)

    with ScriptedServer(responding(OK)) as server, ScriptedDns(zone) as dns:
        async with sending(dns=dns.address, close_timeout=0.0) as harness:
            dead = harness.submit(*[request(server.url(host=f"dead{n % 40}.test"), seconds=60.0) for n in range(120)])
            for _ in range(5):
                result = await harness.post(server.url(host="living.test"))
                assert result.status_code == 200
            assert not any(each.done() for each in dead)
    results = [each.result() for each in dead]
    assert all(each.phases.connect_ms is None for each in results)


async def test_lookup_limit_causes_local_error() -> None:
    """Waiting for a lookup slot is neither an endpoint failure nor a policy rejection."""
    limits = replace(LONG_TIMEOUTS, resolver=replace(LONG_TIMEOUTS.resolver, max_lookups=10, timeout_seconds=0.2))
    with ScriptedDns(always(NoResponse())) as dns:
        async with sending(limits=limits, dns=dns.address) as harness:
            results = await harness.send_all(*[request(f"http://dead{n}.test/") for n in range(40)])
    classes = [each.error_class for each in results]
    assert (classes.count(ErrorClass.DNS_TIMEOUT), classes.count(ErrorClass.LOCAL)) == (10, 30)


async def test_lookup_counts_toward_connect_timeout() -> None:
    with ScriptedDns(always(NoResponse())) as dns:
        async with (
            sending(dns=dns.address, close_timeout=0.0) as patient,
            sending(limits=replace(LONG_TIMEOUTS, connect_seconds=0.2), dns=dns.address) as harness,
        ):
            (earlier,) = patient.submit(request("http://dead.test/"))
            result = await harness.post("http://dead.test/")
            assert not earlier.done()
    assert result.error_class is ErrorClass.DNS_TIMEOUT
    assert result.phases.total_ms > 150
    assert result.phases.connect_ms is None


async def test_lookup_is_bounded_by_request_timeout() -> None:
    with ScriptedDns(always(NoResponse())) as dns:
        async with sending(dns=dns.address, close_timeout=0.0) as harness:
            (earlier,) = harness.submit(request("http://first.test/"))
            result = await harness.post("http://second.test/", seconds=0.2)
            assert not earlier.done()
    assert result.error_class is ErrorClass.DNS_TIMEOUT


async def test_concurrent_requests_share_one_lookup() -> None:
    with ScriptedServer(responding(OK)) as server, ScriptedDns(always(Records(["127.0.0.1"], ttl=60))) as dns:
        async with sending(dns=dns.address) as harness:
            for _ in range(3):
                results = await harness.send_all(*[request(server.url(host="one.test")) for _ in range(30)])
                assert {each.status_code for each in results} == {200}
    assert dns.queries == {("one.test", A): 1, ("one.test", AAAA): 1}


@pytest.mark.parametrize("dns_response", [NxDomain(), ServFail(), Records([])])
async def test_failed_lookup_is_cached(dns_response: DnsResponse) -> None:
    with ScriptedDns(always(dns_response)) as dns:
        async with sending(dns=dns.address) as harness:
            result = await harness.post("http://gone.test/")
            assert (result.status_code, result.error_class) == (None, ErrorClass.DNS_FAILED)
            assert result.detail
            query_count = dns.queries["gone.test", A]
            assert query_count > 0
            for _ in range(5):
                assert (await harness.post("http://gone.test/")).error_class is ErrorClass.DNS_FAILED
            assert dns.queries["gone.test", A] == query_count


async def test_missing_ipv6_response_does_not_block_sending() -> None:
    """Waiting for the IPv6 response would end in the connect timeout, before the resolver gives up."""
    limits = replace(
        LONG_TIMEOUTS, connect_seconds=10.0, resolver=replace(LONG_TIMEOUTS.resolver, second_family_seconds=0.05)
    )
    with (
        ScriptedServer(responding(OK)) as server,
        ScriptedDns(always(NoResponse(only_ipv6=True, addresses=["127.0.0.1"]))) as dns,
    ):
        async with sending(limits=limits, dns=dns.address) as harness:
            result = await harness.post(server.url(host="half.test"))
    assert result.status_code == 200
    assert result.phases.connect_ms is not None


async def test_changed_address_gets_new_connection() -> None:
    def zone(_name: str, query_count: int) -> DnsResponse:
        return Records(["127.0.0.1"] if query_count == 0 else ["127.0.0.2"], ttl=0)

    resolver = replace(LONG_TIMEOUTS.resolver, min_ttl=0.0)
    with (
        ScriptedServer(responding(OK)) as first,
        ScriptedServer(responding(OK), host="127.0.0.2", port=first.port) as second,
        ScriptedDns(zone) as dns,
    ):
        async with sending(limits=replace(LONG_TIMEOUTS, resolver=resolver), dns=dns.address) as harness:
            for _ in range(4):
                assert (await harness.post(first.url(host="moving.test"))).status_code == 200
        assert (len(first.requests), len(second.requests)) == (1, 3)
        assert second.connections == 1


async def test_rebinding_is_rejected_despite_open_connection() -> None:
    def zone(_name: str, query_count: int) -> DnsResponse:
        return Records(["127.0.0.1"] if query_count == 0 else ["127.0.0.2"], ttl=0)

    resolver = replace(LONG_TIMEOUTS.resolver, min_ttl=0.0)
    with ScriptedServer(responding(OK)) as server, ScriptedDns(zone) as dns:
        async with sending(
            policy=ONE_ADDRESS, limits=replace(LONG_TIMEOUTS, resolver=resolver), dns=dns.address
        ) as harness:
            assert (await harness.post(server.url(host="rebinding.test"))).status_code == 200
            result = await harness.post(server.url(host="rebinding.test"))
    assert (result.status_code, result.error_class) == (None, ErrorClass.REFUSED_ADDRESS)
    assert len(server.requests) == 1


async def test_one_forbidden_address_rejects_hostname() -> None:
    with (
        ScriptedServer(responding(OK)) as server,
        ScriptedDns(always(Records(["127.0.0.1", "127.0.0.2"], ttl=60))) as dns,
    ):
        async with sending(policy=ONE_ADDRESS, dns=dns.address) as harness:
            result = await harness.post(server.url(host="mixed.test"))
    assert result.error_class is ErrorClass.REFUSED_ADDRESS
    assert server.connections == 0


async def test_hostname_with_private_address_is_rejected_by_default() -> None:
    with ScriptedServer(responding(OK)) as server, ScriptedDns(always(Records(["127.0.0.1", "::1"], ttl=60))) as dns:
        policy = EgressPolicy(require_https=False, allowed_ports=None)
        async with sending(policy=policy, dns=dns.address) as harness:
            result = await harness.post(server.url(host="inside.test"))
    assert result.error_class is ErrorClass.REFUSED_ADDRESS
    assert server.connections == 0


async def test_next_address_is_tried_after_connection_refused() -> None:
    with (
        ScriptedServer(responding(OK), host="127.0.0.3") as server,
        ScriptedDns(always(Records(["127.0.0.2", "127.0.0.3"], ttl=60))) as dns,
    ):
        async with sending(dns=dns.address) as harness:
            for _ in range(3):
                result = await harness.post(server.url(host="several.test"))
                assert result.status_code == 200
    assert server.connections == 1
    assert server.requests[0].values("host") == [f"several.test:{server.port}"]


@pytest.fixture
def without_ipv6(monkeypatch: pytest.MonkeyPatch) -> None:
    """Simulate a machine without IPv6 support."""

    opened = connection_setup._AutoClosingSocket

    def opening(family: int, kind: int, protocol: int) -> socket.socket:
        if family == socket.AF_INET6:
            raise OSError(errno.EAFNOSUPPORT, "Address family not supported by protocol")
        return opened(family, kind, protocol)

    monkeypatch.setattr(connection_setup, "_AutoClosingSocket", opening)


@pytest.mark.usefixtures("without_ipv6")
@pytest.mark.parametrize(
    ("sent", "fate"),
    [
        (OK, None),
        (b"", ErrorClass.RESET),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", ErrorClass.RESET),
        (b"220 mail.test ESMTP\r\n", ErrorClass.PROTOCOL),
        pytest.param(None, ErrorClass.TOTAL_TIMEOUT, marks=pytest.mark.slow),
    ],
)
async def test_missing_ipv6_support_does_not_mask_ipv4_result(sent: bytes | None, fate: ErrorClass | None) -> None:
    def script(peer: Peer) -> None:
        peer.read_request()
        if sent is None:
            peer.wait_for_close()
        else:
            peer.send(sent)

    with ScriptedServer(script) as server, ScriptedDns(always(Records(["127.0.0.1", "::1"], ttl=60))) as dns:
        async with sending(dns=dns.address) as harness:
            result = await harness.post(server.url(host="both.test"), seconds=1.5 if sent is None else 30.0)
    assert result.error_class is fate


@pytest.mark.usefixtures("without_ipv6")
@pytest.mark.parametrize(
    ("addresses", "fate"), [(["127.0.0.1", "::1"], ErrorClass.CONNECT_REFUSED), (["::1"], ErrorClass.LOCAL)]
)
async def test_error_is_local_only_if_no_address_was_dialed(addresses: list[str], fate: ErrorClass) -> None:
    with ScriptedDns(always(Records(addresses, ttl=60))) as dns:
        async with sending(dns=dns.address) as harness:
            result = await harness.post("http://several.test:1/")
    assert result.error_class is fate


async def test_both_address_families_are_tried() -> None:
    with (
        ScriptedServer(responding(OK), host="::1") as server,
        ScriptedDns(always(Records(["127.0.0.2", "::1"], ttl=60))) as dns,
    ):
        async with sending(dns=dns.address) as harness:
            result = await harness.post(server.url(host="both.test"))
    assert result.status_code == 200
    assert server.connections == 1


SHORT_PIN = replace(LONG_TIMEOUTS, pinned_seconds=1)
"""libcurl forgets pinned addresses after one second, the shortest time that it accepts."""


TWO_ADDRESSES = always(Records(["127.0.0.2", "127.0.0.3"], ttl=60))


async def test_hostname_is_reachable_after_pin_expires() -> None:
    def script(peer: Peer) -> None:
        peer.read_request()
        if peer.number == 0:
            peer.pause(1.2)
        peer.respond(200, b"ok", b"Connection: close")

    with ScriptedServer(script, host="127.0.0.3") as server, ScriptedDns(TWO_ADDRESSES) as dns:
        async with sending(limits=SHORT_PIN, dns=dns.address) as harness:
            results = [await harness.post(server.url(host="several.test")) for _ in range(2)]
    assert [(each.status_code, each.error_class, each.detail) for each in results] == [(200, None, "")] * 2


async def test_stale_connection_after_pin_expires_costs_no_attempt() -> None:
    def script(peer: Peer) -> None:
        while peer.read_request() is not None:
            if peer.number == 0 and len(peer.server.requests) == 2:
                peer.pause(1.2)
                return
            peer.send(OK)

    with ScriptedServer(script, host="127.0.0.3") as server, ScriptedDns(TWO_ADDRESSES) as dns:
        async with sending(limits=SHORT_PIN, dns=dns.address) as harness:
            results = [await harness.post(server.url(host="several.test")) for _ in range(2)]
    assert [(each.status_code, each.error_class, each.detail) for each in results] == [(200, None, "")] * 2
    assert server.connections == 2


@pytest.mark.isolated
async def test_libcurl_never_resolves_hostnames_itself() -> None:
    with ScriptedServer(responding(OK), host="127.0.0.3") as server, ScriptedDns(TWO_ADDRESSES) as dns:
        async with sending(limits=replace(LONG_TIMEOUTS, pinned_seconds=0), dns=dns.address) as harness:
            result = await harness.post(server.url(host="several.test"))
            ((_, error),) = harness.errors
            harness.errors.clear()
    assert result.error_class is ErrorClass.LOCAL
    assert str(error).startswith("Error 42 resolving"), "libcurl must stop before it calls the system resolver"


async def test_error_detail_hides_internal_pin_hostname() -> None:
    with ScriptedDns(always(Records(["127.0.0.2", "127.0.0.3"], ttl=60))) as dns:
        async with sending(dns=dns.address) as harness:
            result = await harness.post("http://several.test:1/")
    assert result.error_class is ErrorClass.CONNECT_REFUSED
    assert "pinned" not in result.detail
    assert "several.test" in result.detail


async def test_localhost_needs_no_dns_server() -> None:
    with ScriptedServer(responding(OK)) as server, ScriptedDns(always(NxDomain())) as dns:
        async with sending(dns=dns.address) as harness:
            result = await harness.post(server.url(host="localhost"))
    assert result.status_code == 200
    assert dns.queries["localhost", A] == 0


def fail_on_call(monkeypatch: pytest.MonkeyPatch, owner: type, name: str, *, at: int) -> None:
    """Make a method raise on call number `at`, counted from 0."""
    method = getattr(owner, name)
    calls = itertools.count()

    def failing(*given: Any, **named: Any) -> Any:
        if next(calls) == at:
            raise TypeError("a bug")
        return method(*given, **named)

    monkeypatch.setattr(owner, name, failing)


LOOKUP_STEPS = [
    (Resolver, "_query", 0),
    (Resolver, "_query", 1),
    (Resolver, "_add_addresses", 0),
    (Resolver, "_build_resolution", 0),
    (HttpSender, "_resolved", 0),
]


@pytest.mark.parametrize(("owner", "name", "at"), LOOKUP_STEPS)
async def test_bug_in_lookup_affects_only_that_lookup(
    monkeypatch: pytest.MonkeyPatch, owner: type, name: str, at: int
) -> None:
    fail_on_call(monkeypatch, owner, name, at=at)
    resolver = replace(LONG_TIMEOUTS.resolver, failure_seconds=0.0)
    with ScriptedServer(responding(OK)) as server, ScriptedDns(always(Records(["127.0.0.1"], ttl=60))) as dns:
        async with sending(limits=replace(LONG_TIMEOUTS, resolver=resolver), dns=dns.address) as harness:
            result = await harness.post(server.url(host="broken.test"))
            again = await harness.send_all(*[request(server.url(host="broken.test")) for _ in range(3)])
            assert [str(error) for _, error in harness.errors] == ["a bug"]
            harness.errors.clear()
    assert result.error_class is ErrorClass.LOCAL
    assert [each.status_code for each in again] == [200] * 3


@pytest.mark.parametrize(("owner", "name", "at"), slow_after(1, LOOKUP_STEPS))
async def test_failed_lookup_does_not_affect_next_request(
    monkeypatch: pytest.MonkeyPatch, owner: type, name: str, at: int
) -> None:
    fail_on_call(monkeypatch, owner, name, at=at)
    limits = with_dns_timeout(1.5)

    def slow(peer: Peer) -> None:
        peer.read_request()
        peer.pause(limits.resolver.timeout_seconds + 0.2)
        peer.send(OK)

    with ScriptedServer(slow) as server, ScriptedDns(always(Records(["127.0.0.1"], ttl=60))) as dns:
        async with sending(limits=limits, dns=dns.address) as harness:
            assert (await harness.post(server.url(host="broken.test"))).error_class is ErrorClass.LOCAL
            result = await harness.post(server.url())
            harness.errors.clear()
    assert (result.status_code, result.error_class) == (200, None)


async def test_bug_in_one_waiter_spares_the_others(monkeypatch: pytest.MonkeyPatch) -> None:
    fail_on_call(monkeypatch, HttpSender, "_resolved_later", at=1)
    with ScriptedServer(responding(OK)) as server, ScriptedDns(always(Records(["127.0.0.1"], ttl=60))) as dns:
        async with sending(dns=dns.address, close_timeout=0.0) as harness:
            first, _, third = harness.submit(*[request(server.url(host="one.test")) for _ in range(3)])
            assert {(await each).status_code for each in (first, third)} == {200}
            assert [str(error) for _, error in harness.errors] == ["a bug"]
            harness.errors.clear()


async def test_lookup_recovers_after_timeout() -> None:
    def zone(_name: str, query_count: int) -> DnsResponse:
        return NoResponse() if query_count == 0 else Records(["127.0.0.1"], ttl=60)

    with ScriptedServer(responding(OK)) as server, ScriptedDns(zone) as dns:
        limits = replace(
            LONG_TIMEOUTS, resolver=replace(LONG_TIMEOUTS.resolver, timeout_seconds=0.3, failure_seconds=0.3)
        )
        async with sending(limits=limits, dns=dns.address) as harness:
            result = await harness.post(server.url(host="late.test"))
            assert result.error_class is ErrorClass.DNS_TIMEOUT
            async with asyncio.timeout(30):
                while result.status_code is None:
                    await asyncio.sleep(0.02)
                    result = await harness.post(server.url(host="late.test"))
    assert result.status_code == 200
