"""The dialer applies the egress policy, the proxy and the TLS options."""

import asyncio
import socket
import ssl
from contextlib import asynccontextmanager, closing
from dataclasses import replace

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import TlsOptions
from relay.net.dialer import Target
from relay.net.proxy import ProxyAddress
from relay.transports.connector import SendFailed
from tests.net.certificate_authority import CertificateAuthority
from tests.net.conftest import LONG_TIMEOUTS, ONE_ADDRESS
from tests.support.dispatching import make_dialer
from tests.support.servers.connect_proxy import tunneling
from tests.support.servers.scripted_dns import NxDomain, Records, ScriptedDns
from tests.support.servers.scripted_server import ScriptedServer

ZONE = {"mq.test": Records(["127.0.0.1"]), "mixed.test": Records(["127.0.0.1", "127.0.0.2"])}
AUTHORITY = CertificateAuthority()
CA = AUTHORITY.identity.certificate_pem


@asynccontextmanager
async def greeter(context=None):
    def greet(_reader, writer):
        writer.write(b"hello")
        writer.close()

    async with await asyncio.start_server(greet, "127.0.0.1", 0, ssl=context) as server:
        yield server.sockets[0].getsockname()[1]


async def dial(target, policy=ONE_ADDRESS, **limits):
    """Return the server's greeting, or the error class."""
    reader = asyncio.StreamReader()
    with ScriptedDns(lambda name, _: ZONE.get(name, NxDomain())) as dns:
        resolver = replace(LONG_TIMEOUTS.resolver, servers=(dns.address,))
        with closing(make_dialer(policy, replace(LONG_TIMEOUTS, resolver=resolver, **limits))) as dialer:
            try:
                transport, _ = await dialer.connect(lambda: asyncio.StreamReaderProtocol(reader), target)
            except SendFailed as failure:
                return failure.result.error_class
    with closing(transport):
        return (await reader.read()).decode()


async def test_policy_covers_every_address_and_the_port():
    async with greeter() as port:
        target, no_ports = Target("mq.test", port, None), replace(ONE_ADDRESS, allowed_ports=frozenset())
        assert await dial(target) == "hello"
        assert await dial(replace(target, host="mixed.test")) == "refused_address"
        assert await dial(replace(target, host="missing.test")) == "dns_failed"
        assert await dial(replace(target, public_only=True)) == "refused_address"
        assert await dial(target, replace(ONE_ADDRESS, own_loopback_ports=frozenset({port}))) == "refused_address"
        assert await dial(target, replace(ONE_ADDRESS, require_https=True)) == "refused_url"
        assert await dial(target, no_ports) == "refused_url"
        assert await dial(replace(target, standard_ports=[port]), no_ports) == "hello"


async def test_certificate_must_be_trusted_and_match_the_hostname():
    async with greeter(AUTHORITY.issue("mq.test").context()) as port:
        assert await dial(Target("mq.test", port, TlsOptions(CA))) == "hello"
        assert await dial(Target("mq.test", port, TlsOptions()), private_cas=CA) == "hello"
        assert await dial(Target("mq.test", port, TlsOptions())) == "tls_certificate"
        assert await dial(Target("127.0.0.1", port, TlsOptions(CA))) == "tls_certificate"


async def test_client_certificate_is_presented():
    client = AUTHORITY.issue("relay")
    async with greeter(AUTHORITY.server_context(ssl.CERT_REQUIRED)) as port:
        tls = TlsOptions(CA, client.certificate_pem, Secret(client.key_pem))
        assert await dial(Target("127.0.0.1", port, tls)) == "hello"


async def test_hanging_handshake_times_out():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        target = Target(*listener.getsockname(), TlsOptions(CA))
        assert await dial(target, connect_seconds=0.05) == "connect_timeout"


async def test_a_port_that_drops_the_handshake_is_blamed_on_tls():
    with closing(make_dialer(ONE_ADDRESS, LONG_TIMEOUTS)) as dialer:
        async with await asyncio.start_server(lambda _, writer: writer.close(), "127.0.0.1", 0) as server:
            target = Target(*server.sockets[0].getsockname(), TlsOptions(CA))
            with pytest.raises(SendFailed, match="TLS"):
                await dialer.connect(asyncio.Protocol, target)
        with pytest.raises(SendFailed) as refused:
            await dialer.connect(asyncio.Protocol, target)
    assert "TLS" not in str(refused.value)


@pytest.mark.parametrize(("authorization", "expected"), [("Basic right", "hello"), ("Basic wrong", "local")])
async def test_proxy_is_asked_for_the_checked_address(authorization, expected):
    async with greeter() as port:
        with ScriptedServer(tunneling(port, authorization="Basic right")) as server:
            proxy = ProxyAddress("127.0.0.1", server.port, Secret(authorization))
            assert await dial(Target("mq.test", port, None), proxy=proxy) == expected
            assert await dial(Target("mixed.test", port, None), proxy=proxy) == "refused_address"
    assert [each.line.split()[1] for each in server.requests] == [f"127.0.0.1:{port}"]


async def test_abort_discards_the_data_that_the_kernel_holds():
    with socket.create_server(("127.0.0.1", 0)) as listener, closing(make_dialer(ONE_ADDRESS, LONG_TIMEOUTS)) as dialer:
        transport, _ = await dialer.connect(asyncio.Protocol, Target(*listener.getsockname(), None))
        with listener.accept()[0] as accepted, accepted.makefile("rb") as stream:
            transport.write(bytes(2**20))
            transport.abort()
            with pytest.raises(ConnectionResetError):
                await asyncio.to_thread(stream.read)
