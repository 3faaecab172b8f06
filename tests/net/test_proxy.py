"""Requests are tunneled through the egress proxy to the address that Relay checked."""

import socket
from base64 import b64encode
from dataclasses import replace
from urllib.parse import urlsplit

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.delivery.request import ErrorClass
from relay.net.proxy import ProxyAddress
from tests.net.certificate_authority import CertificateAuthority
from tests.net.conftest import LONG_TIMEOUTS, ONE_ADDRESS, PERMISSIVE_POLICY, request, sending
from tests.support.servers.connect_proxy import tunneling
from tests.support.servers.scripted_dns import NxDomain, Records, ScriptedDns
from tests.support.servers.scripted_server import OK, Peer, ScriptedServer, never_accepting, responding

PASSWORD = "p@ss-of-the-proxy"
USERINFO = "relay:p%40ss-of-the-proxy@"
AUTHORIZATION = "Basic " + b64encode(f"relay:{PASSWORD}".encode()).decode()
ZONE = {
    "receiver.test": ["127.0.0.1"],
    "forbidden.test": ["127.0.0.2"],
    "proxy.test": ["127.0.0.2"],
    "two.test": ["127.0.0.1", "127.0.0.2"],
}


def zone(name, _count):
    return Records(ZONE[name], ttl=60) if name in ZONE else NxDomain()


def through(port, host="127.0.0.1", userinfo="", **limits):
    return replace(LONG_TIMEOUTS, proxy=ProxyAddress.from_url(Secret(f"http://{userinfo}{host}:{port}")), **limits)


@pytest.mark.parametrize("secure", [True, False])
async def test_tunnel_goes_to_the_pinned_address_and_is_reused(secure):
    """The egress policy forbids the proxy's own address."""
    ca = CertificateAuthority()
    with (
        ScriptedServer(responding(OK), tls=ca.issue("receiver.test").context() if secure else None) as server,
        ScriptedServer(tunneling(server.port, authorization=AUTHORIZATION), host="127.0.0.2") as proxy,
        ScriptedDns(zone) as dns,
    ):
        limits = through(proxy.port, "proxy.test", USERINFO, private_cas=ca.identity.certificate_pem)
        async with sending(policy=ONE_ADDRESS, limits=limits, dns=dns.address) as harness:
            for _ in range(2):
                result = await harness.post(server.url("/hook?a=1", "receiver.test"), b"{}", ("X-Key", "private"))
                assert (result.status_code, result.error_class, result.snippet) == (200, None, b"ok"), result
    (connect,) = proxy.requests
    assert connect.line == f"CONNECT 127.0.0.1:{server.port} HTTP/1.1"
    assert connect.values("x-key") == []
    for each in server.requests:
        assert each.line == "POST /hook?a=1 HTTP/1.1"
        assert each.values("host") == [f"receiver.test:{server.port}"]
        assert each.values("proxy-authorization") == []


@pytest.mark.parametrize("proxied", [False, True])
@pytest.mark.parametrize("host", ["receiver.test", "127.0.0.1"])
async def test_public_only_request_cannot_use_an_allowed_network_or_its_open_connections(host, proxied):
    with (
        ScriptedServer(responding(OK)) as server,
        ScriptedServer(tunneling(server.port)) as proxy,
        ScriptedDns(zone) as dns,
    ):
        allowed = request(server.url(host=host))
        public_only = replace(allowed, public_only=True)
        limits = through(proxy.port) if proxied else LONG_TIMEOUTS
        async with sending(policy=ONE_ADDRESS, limits=limits, dns=dns.address) as harness:
            results = [await harness.send(each) for each in (public_only, allowed, public_only, allowed)]
        assert [each.error_class for each in results] == [ErrorClass.REFUSED_ADDRESS, None] * 2
        assert len(server.requests) == 2
        async with sending(policy=replace(PERMISSIVE_POLICY, allow_private=True), dns=dns.address) as harness:
            assert (await harness.send(public_only)).status_code == 200


@pytest.mark.parametrize("proxied", [False, True])
async def test_allowed_host_shares_no_lookup_or_connection_with_other_requests(proxied):
    with (
        ScriptedServer(responding(OK)) as server,
        ScriptedServer(responding(OK)) as other,
        ScriptedServer(tunneling(server.port)) as proxy,
        ScriptedDns(lambda *_: Records(["127.0.0.1"], ttl=60)) as dns,
    ):
        policy = replace(ONE_ADDRESS, allow_cidrs=(), allow_hosts=frozenset({f"web.test:{server.port}"}))
        customers = request(server.url(host="web.test"))
        own = replace(customers, uses_allowed_hosts=True)
        urls = [other.url(host="web.test"), server.url(host="a.web.test"), server.url(host="alias.test"), server.url()]
        limits = through(proxy.port) if proxied else LONG_TIMEOUTS
        async with sending(policy=policy, limits=limits, dns=dns.address) as harness:
            for blocked in (customers, replace(own, public_only=True), *(replace(own, url=url) for url in urls)):
                results = [await harness.send(each) for each in (blocked, own, blocked)]
                assert [each.error_class for each in results] == ["refused_address", None, "refused_address"]
    assert (len(server.requests), other.connections) == (6, 0)


async def test_forbidden_target_never_reaches_the_proxy():
    with (
        ScriptedServer(tunneling()) as proxy,
        ScriptedServer(responding(OK), host="127.0.0.2") as forbidden,
        ScriptedDns(zone) as dns,
    ):
        async with sending(policy=ONE_ADDRESS, limits=through(proxy.port), dns=dns.address) as harness:
            for host in ("forbidden.test", "127.0.0.2"):
                assert (await harness.post(forbidden.url(host=host))).error_class is ErrorClass.REFUSED_ADDRESS
    assert (proxy.connections, forbidden.connections) == (0, 0)


async def test_failures_of_the_proxy_itself_are_local():
    with (
        socket.socket() as unused,
        never_accepting() as hanging,
        ScriptedServer(tunneling(authorization="other")) as proxy,
        ScriptedServer(lambda peer: peer.read_head() and peer.respond(401)) as like_tinyproxy,
        ScriptedDns(zone) as dns,
    ):
        unused.bind(("127.0.0.1", 0))
        for limits in (
            through(unused.getsockname()[1], userinfo=USERINFO),
            through(urlsplit(hanging).port, userinfo=USERINFO, connect_seconds=0.2),
            through(proxy.port, "missing.test", USERINFO),
            through(proxy.port, userinfo=USERINFO),
            through(like_tinyproxy.port, userinfo=USERINFO),
        ):
            async with sending(limits=limits, dns=dns.address) as harness:
                result = await harness.post(proxy.url())
            assert (result.status_code, result.error_class) == (None, ErrorClass.LOCAL), result
            assert "of-the-proxy" not in repr(result)


@pytest.mark.parametrize(
    ("script", "error"),
    [
        (tunneling(), ErrorClass.CONNECT_FAILED),
        (Peer.read_head, ErrorClass.CONNECT_FAILED),
        (Peer.wait_for_close, ErrorClass.CONNECT_TIMEOUT),
    ],
    ids=["502", "closed", "no response"],
)
async def test_target_that_the_proxy_cannot_reach_is_a_connection_failure(script, error):
    with ScriptedServer(script) as proxy:
        async with sending(limits=through(proxy.port, userinfo=USERINFO, connect_seconds=0.5)) as harness:
            result = await harness.post(proxy.url())
    assert (result.status_code, result.error_class, result.snippet) == (None, error, b""), result


async def test_next_request_tries_the_next_address_after_a_failed_tunnel():
    with (
        ScriptedServer(tunneling()) as proxy,
        ScriptedServer(tunneling(), host="127.0.0.2", port=proxy.port) as second,
        ScriptedDns(zone) as dns,
    ):
        async with sending(limits=through(proxy.port, "two.test"), dns=dns.address) as harness:
            for _ in range(3):
                await harness.post(proxy.url(host="two.test"))
    targets = sorted(each.line.split()[1] for each in proxy.requests + second.requests)
    assert targets == [f"127.0.0.1:{proxy.port}"] * 2 + [f"127.0.0.2:{proxy.port}"]
