"""Relay, libcurl and other URL parsers agree on the host of every accepted URL."""

import json
import subprocess
from urllib.parse import urlsplit

import httpx
import urllib3.util

from relay.domain.delivery.request import ErrorClass
from relay.domain.egress.addresses import parse_ip_address
from relay.domain.egress.policy import EgressPolicy
from relay.domain.egress.url import DEFAULT_PORTS, ParsedUrl, parse_url
from tests.net.conftest import PERMISSIVE_POLICY, request, sending
from tests.support.forbidden import block_sockets
from tests.support.servers.scripted_dns import Records, ScriptedDns
from tests.support.servers.scripted_server import OK, ScriptedServer, responding
from tests.support.tools import node
from tests.support.url_cases import NORMALIZED, REJECTED

OriginTuple = tuple[str, str, int | None]
"""The scheme, the host without brackets, and the port unless it is the default."""

WHATWG = """
const seen = (url) => [url.protocol, url.hostname, url.port];
const read = (text) => { try { return seen(new URL(text)); } catch { return null; } };
process.stdout.write(JSON.stringify(JSON.parse(require("fs").readFileSync(0, "utf8")).map(read)));
"""


def parse(url: str) -> ParsedUrl:
    target = parse_url(url)
    assert isinstance(target, ParsedUrl)
    return target


def origin(target: ParsedUrl) -> OriginTuple:
    return target.scheme, target.host, None if target.port == DEFAULT_PORTS[target.scheme] else target.port


def normalize(scheme: str | None, host: str | None, port: int | None) -> OriginTuple:
    assert scheme is not None
    assert host is not None
    return scheme, host.strip("[]"), None if port == DEFAULT_PORTS[scheme] else port


def test_python_libraries_agree_on_host_and_port() -> None:
    for url in NORMALIZED:
        target = parse(url)
        split, parsed, other = urlsplit(target.url), httpx.URL(target.url), urllib3.util.parse_url(target.url)
        assert normalize(split.scheme, split.hostname, split.port) == origin(target), url
        assert normalize(parsed.scheme, parsed.raw_host.decode(), parsed.port) == origin(target), url
        assert normalize(other.scheme, other.host, other.port) == origin(target), url


def test_browsers_agree_on_host_and_port() -> None:
    written = [*NORMALIZED, *NORMALIZED.values()]
    done = subprocess.run([node(), "-e", WHATWG], input=json.dumps(written), capture_output=True, text=True, check=True)
    for url, parsed in zip(written, json.loads(done.stdout), strict=True):
        assert parsed is not None, url
        protocol, host, port = parsed
        # Relay reduces an IPv4-mapped address to IPv4, while a browser keeps the IPv6 form.
        dialed = parse_ip_address(host.strip("[]")) or host
        assert (protocol.rstrip(":"), str(dialed), int(port) if port else None) == origin(parse(url)), url


async def test_libcurl_connects_to_validated_host() -> None:
    """A scripted DNS server resolves every hostname to loopback, and every URL uses the test server's port."""
    queried: list[str] = []

    def zone(name: str, _query_count: int) -> Records:
        queried.append(name)
        return Records(["127.0.0.9"], ttl=0)

    with_hostname = [target for url in NORMALIZED if (target := parse(url)).address is None]
    with ScriptedServer(responding(OK), host="127.0.0.9") as server, ScriptedDns(zone) as dns:
        async with sending(dns=dns.address) as harness:
            for target in with_hostname:
                queried.clear()
                result = await harness.send(request(f"http://{target.host}:{server.port}{target.path}"))
                assert result.status_code == 200, target.url
                assert set(queried) <= {target.host}
                arrived = server.requests[-1]
                assert arrived.values("host") == [f"{target.host}:{server.port}"]
                assert arrived.line == f"POST {target.path} HTTP/1.1"
    assert len(server.requests) == len(with_hostname) > 20


async def test_rejected_url_is_neither_resolved_nor_dialed(monkeypatch) -> None:
    sockets = block_sockets(monkeypatch)
    queried: list[str] = []

    def zone(name: str, _query_count: int) -> Records:
        queried.append(name)
        return Records(["127.0.0.9"], ttl=0)

    with ScriptedDns(zone) as dns:
        for policy in (PERMISSIVE_POLICY, EgressPolicy()):
            async with sending(policy=policy, dns=dns.address) as harness:
                results = await harness.send_all(*[request(url) for url in REJECTED])
            assert {each.error_class for each in results} == {ErrorClass.REFUSED_URL}
    assert queried == sockets == []
