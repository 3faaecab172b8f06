"""SSRF protection: no URL, DNS response or environment variable makes the sender dial a forbidden address."""

import socket
from dataclasses import replace
from ipaddress import ip_network
from pathlib import Path

import pycurl
import pytest

from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.policy import EgressPolicy, ParsedUrl, check_url
from relay.net import HttpSender
from relay.net.connection_limiter import Origin
from relay.net.route import UrlRoute, pin
from tests.net.conftest import PERMISSIVE_POLICY, sending
from tests.support.servers.scripted_dns import Records, ScriptedDns
from tests.support.servers.scripted_server import OK, ScriptedServer, responding

STRICT = EgressPolicy(require_https=False, allowed_ports=None)


@pytest.mark.parametrize(
    "url", ["http://127.0.0.1:{}/", "http://[::1]:{}/", "http://[::ffff:127.0.0.1]:{}/", "http://localhost:{}/"]
)
async def test_loopback_is_rejected_by_default(url: str) -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending(policy=STRICT) as harness:
            result = await harness.post(url.format(server.port))
    assert (result.status_code, result.error_class) == (None, ErrorClass.REFUSED_ADDRESS)
    assert server.connections == 0


async def test_own_port_is_rejected_even_when_loopback_is_allowed() -> None:
    """The port is checked at connect time, because one lookup serves all ports of a hostname."""
    with (
        ScriptedServer(responding(OK)) as ours,
        ScriptedServer(responding(OK)) as other,
        ScriptedDns(lambda _name, _asked: Records(["127.0.0.1", "::1"], ttl=60)) as dns,
    ):
        policy = replace(
            STRICT,
            allow_cidrs=(ip_network("127.0.0.0/8"), ip_network("::1/128")),
            own_loopback_ports=frozenset({ours.port}),
        )
        async with sending(policy=policy, dns=dns.address) as harness:
            for host in ("inside.test", "127.0.0.1", "localhost"):
                result = await harness.post(ours.url(host=host))
                assert (result.status_code, result.error_class) == (None, ErrorClass.REFUSED_ADDRESS)
                assert (await harness.post(other.url(host=host))).status_code == 200
        assert ours.connections == 0


@pytest.mark.parametrize("url", ["ftp://a.test/", "http://user:secret@a.test/", "http://2130706433/", "gopher://x", ""])
async def test_invalid_url_is_rejected_without_echoing_it(url: str) -> None:
    async with sending(policy=STRICT) as harness:
        result = await harness.post(url)
    assert (result.status_code, result.error_class) == (None, ErrorClass.REFUSED_URL)
    assert "secret" not in result.detail


async def test_proxy_and_netrc_from_environment_are_ignored(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    (tmp_path / ".netrc").write_text("default login someone password hush\n")
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("NETRC", str(tmp_path / ".netrc"))
    with ScriptedServer(responding(OK)) as proxy, ScriptedServer(responding(OK)) as server:
        for name in ("http_proxy", "https_proxy", "all_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"):
            monkeypatch.setenv(name, proxy.url(""))
        monkeypatch.setenv("no_proxy", "")
        async with sending() as harness:
            assert (await harness.post(server.url())).status_code == 200
        assert proxy.connections == 0
    assert server.requests[0].values("authorization") == []
    assert server.requests[0].values("proxy-authorization") == []


async def test_unpinned_address_is_not_dialed() -> None:
    """This guards against libcurl dialing an address other than the pinned one."""
    with ScriptedServer(responding(OK)) as server:
        async with sending() as harness:
            url = server.url()
            target = check_url(PERMISSIVE_POLICY, url)
            assert isinstance(target, ParsedUrl)
            _inject_route(
                harness.sender,
                url,
                UrlRoute(target, Origin(), PERMISSIVE_POLICY),
                dialed="127.0.0.1",
                checked="127.0.0.9",
            )
            result = await harness.post(url)
    assert (result.status_code, result.error_class) == (None, ErrorClass.REFUSED_ADDRESS)
    assert server.connections == 0


async def test_pinned_but_forbidden_address_is_not_dialed() -> None:
    with ScriptedServer(responding(OK)) as server:
        async with sending(policy=STRICT) as harness:
            url = server.url()
            target = check_url(PERMISSIVE_POLICY, url)
            assert isinstance(target, ParsedUrl)
            _inject_route(
                harness.sender, url, UrlRoute(target, Origin(), STRICT), dialed="127.0.0.1", checked="127.0.0.1"
            )
            result = await harness.post(url)
    assert (result.status_code, result.error_class) == (None, ErrorClass.REFUSED_ADDRESS)
    assert server.connections == 0


def _inject_route(sender: HttpSender[int], url: str, route: UrlRoute, *, dialed: str, checked: str) -> None:
    """Insert a route that the sender's own checks would never produce."""
    assert route.pin is not None
    pinned = pin(route.target, [dialed])
    route.pin = type(pinned)(pinned.url, pinned.path, pinned.connect_to, pinned.resolve, frozenset({checked}))
    sender._routes._cache[url, False, False] = route


@pytest.mark.parametrize("address", ["::1", "2600::1", "2600:0:0:1::", "2600:1:2:3:4:5:6:7", "2600:0:1:2:3:4:5:6"])
def test_pinned_address_format_matches_libcurl(address: str) -> None:
    """pycurl reports addresses in `inet_ntop` format. If `ipaddress` differed, a pin would reject its own address."""
    target = check_url(PERMISSIVE_POLICY, f"http://[{address}]/")
    assert isinstance(target, ParsedUrl)
    pinned = UrlRoute(target, Origin(), PERMISSIVE_POLICY).pin
    assert pinned is not None
    assert pinned.addresses == {socket.inet_ntop(socket.AF_INET6, socket.inet_pton(socket.AF_INET6, address))}


def test_libcurl_version_is_supported() -> None:
    """The sender was verified with libcurl 8.23. Versions before 8.10 lack a timing value that it reads."""
    version = tuple(int(part) for part in pycurl.version_info()[1].split(".")[:2])
    assert version >= (8, 10)
