"""Tests for client certificates, using real sockets, TLS handshakes and a database.

After the handshake, each request is authenticated by matching the certificate's names against the credentials that are
active when the request arrives.
"""

import asyncio
import datetime as dt
import json
import socket
import ssl
from base64 import b64encode
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, replace
from hashlib import sha256
from ipaddress import ip_address
from pathlib import Path
from urllib.parse import quote

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from relay.domain.auth.certificate import fingerprint_subject
from relay.portability.tls import client_context
from relay.process.errors import CannotRun
from relay.process.sockets import bound_address, listen
from relay.settings import BindAddress, read
from relay.web.auth.certificates import MAX_HEADER_BYTES, InvalidCertificate
from relay.web.server import peers
from relay.web.server.peers import PeerIdentifier
from relay.web.server.server import NO_PROXIES, serve
from relay.web.server.tls import TlsConfig, tls_from_settings
from tests.gateway.api.conftest import harness, resources, sandboxes
from tests.gateway.api.harness import Harness
from tests.support.certificates import (
    FOR_SERVERS,
    ClientCA,
    ClientCertificate,
    ServerCertificate,
    issue,
)
from tests.support.credentials import IssuedCredential, bearer, signature_headers
from tests.support.raw_http import ConnectionClosed, RawConnection, Reply, request
from tests.support.runtime import real_runtime
from tests.support.variants import slow_after

__all__ = ["harness", "resources", "sandboxes"]

TIMEOUT_SECONDS = 20.0
EVENTS, BATCH, AUDIT = "/v1/events", "/v1/events/batch", "/v1/endpoints"
BODY = json.dumps({"type": "invoice.paid"}).encode()
OTHER = "acct_other"
NAME = "billing.example.com"
LONG = dt.timedelta(days=2)

Headers = Sequence[tuple[str, str]]


@dataclass(frozen=True, slots=True)
class TlsGateway:
    """A TLS gateway that requests certificates issued by `clients` and already has a key."""

    harness: Harness
    url: str
    server: ServerCertificate
    clients: ClientCA
    admin: IssuedCredential

    def context(self, client: ClientCertificate | None) -> ssl.SSLContext:
        """Return the client's TLS context."""
        if client is not None:
            return client.context(self.server.ca_file)
        return client_context(cafile=str(self.server.ca_file))

    async def connect(self, client: ClientCertificate | None) -> RawConnection:
        """Open a connection that presents this certificate."""
        return await RawConnection.connect(self.url, self.context(client))

    async def post(self, client: ClientCertificate | None, *headers: tuple[str, str]) -> Reply:
        """Post one event on a new connection."""
        async with await self.connect(client) as wire:
            return await wire.exchange(event_request(*headers))

    async def handshake_fails(self, client: ClientCertificate) -> bool:
        """Return whether the connection is closed without a response or a stored event."""
        try:
            async with await self.connect(client) as wire:
                await wire.exchange(event_request(bearer(self.admin.secret)))
        except ConnectionClosed, OSError:
            return not await self.harness.count("journal")
        return False


def event_request(*headers: tuple[str, str], path: str = EVENTS, body: bytes = BODY) -> bytes:
    """Build a request that posts one event."""
    lines = [("content-type", "application/json"), ("content-length", str(len(body))), *headers]
    head = "".join(f"{name}: {value}\r\n" for name, value in lines)
    return f"POST {path} HTTP/1.1\r\nhost: relay.test\r\n{head}\r\n".encode("latin-1") + body


@asynccontextmanager
async def listening(harness: Harness, tls: TlsConfig | None, peers: PeerIdentifier) -> AsyncIterator[str]:
    stop, ready = asyncio.Event(), asyncio.Event()
    listener = listen(BindAddress("127.0.0.1", 0), "RELAY_BIND")
    url = f"https://{bound_address(listener)}"
    task = asyncio.create_task(
        serve(harness.app, listener, stop=stop, ready=ready.set, drain_seconds=5.0, tls=tls, peers=peers)
    )
    async with asyncio.timeout(TIMEOUT_SECONDS):
        await ready.wait()
    try:
        yield url
    finally:
        stop.set()
        async with asyncio.timeout(TIMEOUT_SECONDS):
            await task


@asynccontextmanager
async def tls_gateway(
    harness: Harness, directory: Path, *, peers: PeerIdentifier = NO_PROXIES
) -> AsyncIterator[TlsGateway]:
    server, clients = issue(directory, "localhost", "127.0.0.1"), ClientCA(directory)
    admin = await harness.credentials.key("operator")
    await harness.credentials.tenant(OTHER)
    async with listening(harness, TlsConfig(server.certificate, server.key, clients.path), peers) as url:
        yield TlsGateway(harness, url, server, clients, admin)


@pytest.fixture
async def site(harness: Harness, tmp_path: Path) -> AsyncIterator[TlsGateway]:
    async with tls_gateway(harness, tmp_path) as made:
        yield made


def status_and_code(reply: Reply) -> tuple[int, str | None]:
    """Return the status and the error code, if any."""
    return reply.status, reply.json().get("code")


INVALID = (401, "credential_invalid")
MISSING = (401, "credential_missing")
ACCEPTED = (202, None)


async def source_of_last_event(site: TlsGateway) -> str:
    (row,) = await site.harness.sql("select source from journal order by receipt_id desc limit 1")
    source: str = row["source"]
    return source


# Handshake failures.


def invalid_certificates(authority: ClientCA) -> dict[str, ClientCertificate]:
    return {
        "expired": authority.issue(NAME, begins=-LONG, ends=-dt.timedelta(minutes=1)),
        "not yet valid": authority.issue(NAME, begins=dt.timedelta(hours=1), ends=LONG),
        "for servers only": authority.issue(NAME, usages=FOR_SERVERS),
    }


async def test_invalid_client_certificate_fails_handshake(site: TlsGateway) -> None:
    await site.harness.credentials.source("mtls", name="billing", subject=NAME)
    for defect, client in invalid_certificates(site.clients).items():
        assert await site.handshake_fails(client), defect


async def test_certificate_from_unknown_ca_fails_handshake(site: TlsGateway, tmp_path: Path) -> None:
    await site.harness.credentials.source("mtls", name="billing", subject=NAME)
    assert await site.handshake_fails(ClientCA(tmp_path, "strangers").issue(NAME))


async def test_every_ca_in_bundle_is_a_trust_anchor(database_dsn: str, tmp_path: Path) -> None:
    """An intermediate CA is trusted even though its root is not in the bundle."""
    server = issue(tmp_path, "localhost", "127.0.0.1")
    cas = [ClientCA(tmp_path, "one"), ClientCA(tmp_path, "two", is_root=False)]
    file = tmp_path / "all.pem"
    file.write_bytes(b"".join(each.path.read_bytes() for each in cas))
    async with (
        Harness.start(database_dsn) as harness,
        listening(harness, TlsConfig(server.certificate, server.key, file), NO_PROXIES) as url,
    ):
        await harness.credentials.key()
        await harness.credentials.source("mtls", name="billing", subject=NAME)
        for each in cas:
            async with await RawConnection.connect(url, each.issue(NAME).context(server.ca_file)) as wire:
                assert status_and_code(await wire.exchange(event_request())) == ACCEPTED


async def test_client_without_certificate_is_served(site: TlsGateway) -> None:
    hmac = await site.harness.credentials.source("hmac", name="signer")
    assert status_and_code(await site.post(None, bearer(site.admin.secret))) == ACCEPTED
    assert status_and_code(await site.post(None)) == MISSING
    async with await site.connect(None) as wire:
        assert (await wire.exchange(request("GET", "/healthz"))).status == 200
        assert (await wire.exchange(request("GET", "/metrics"))).status == 200
        wrong_source = await wire.exchange(event_request(*signature_headers("unknown", hmac.secret, BODY)))
        assert status_and_code(wrong_source) == (401, "signature_invalid")


# Matching certificates to sources.


async def test_certificate_authenticates_as_its_source_and_tenant(site: TlsGateway) -> None:
    await site.harness.credentials.source("mtls", name="theirs", subject=NAME, tenant=OTHER)
    assert status_and_code(await site.post(site.clients.issue(NAME))) == ACCEPTED
    assert await source_of_last_event(site) == "theirs"
    assert [each["tenant"] for each in await site.harness.sql("select tenant from journal")] == [OTHER]


async def test_trusted_certificate_without_source_is_rejected(site: TlsGateway) -> None:
    await site.harness.credentials.source("mtls", name="billing", subject=NAME)
    for path in (EVENTS, BATCH, AUDIT):
        async with await site.connect(site.clients.issue("stranger.example.com")) as wire:
            assert status_and_code(await wire.exchange(event_request(path=path))) == INVALID, path


async def test_wrong_names_are_listed_without_the_sources_subject(site: TlsGateway) -> None:
    made = await site.harness.credentials.source("bearer", "mtls", name="billing", subject=NAME)
    certificate = site.clients.issue("one.example.com", "two.example.com", common_names=["ignored"])
    fingerprint = fingerprint_subject(sha256(certificate.der).digest())
    for headers in ([], [bearer(made.secret)]):
        reply = await site.post(certificate, *headers)
        assert status_and_code(reply) == INVALID
        assert f"one.example.com, two.example.com, {fingerprint}" in reply.json()["detail"]
        assert "billing" not in json.dumps(reply.json())


async def test_a_long_list_of_wrong_names_is_shortened(site: TlsGateway) -> None:
    reply = await site.post(site.clients.issue(*(f"host-{number}.example.com" for number in range(50))))
    assert status_and_code(reply) == INVALID
    assert reply.json()["detail"].count(".example.com") == 10


NEAR_MISSES = [
    (["mine.example.com"], [NAME]),  # Another tenant's common name alongside the client's own name.
    ([x509.IPAddress(ip_address("127.0.0.1"))], [NAME]),
    ([NAME + "\0.evil.example"], []),
    ([NAME + "\0"], []),
    ([NAME + "."], []),
    (["*.example.com"], []),
    (["stranger.example.com\0", NAME], []),
    ([x509.UniformResourceIdentifier("https://" + NAME)], []),
    ([x509.RFC822Name("ops@" + NAME)], []),
    ([x509.DNSName(NAME + "x")], []),
    ([], ["billing", NAME]),
    ([], [NAME + "\0"]),
    ([], [NAME + "."]),
]


async def test_subject_must_match_exactly(site: TlsGateway) -> None:
    """Examples are another tenant's common name, a name with a NUL byte, and a name with a trailing dot."""
    await site.harness.credentials.source("mtls", name="theirs", subject=NAME, tenant=OTHER)
    await site.harness.credentials.source("mtls", name="billing", subject="unused.example.com")
    for alternatives, common_names in NEAR_MISSES:
        reply = await site.post(site.clients.issue(*alternatives, common_names=common_names))
        assert status_and_code(reply) == INVALID, (alternatives, common_names)
    assert not await site.harness.count("journal")


MATCHES = [
    (NAME, ["other.example.com", NAME.upper()], []),
    (NAME, [], [NAME]),
    ("Warehouse 7", [], ["Warehouse 7"]),
    ("spiffe://mesh/billing", [x509.UniformResourceIdentifier("spiffe://mesh/billing")], ["x"]),
    ("ops@example.com", [x509.RFC822Name("ops@example.com")], []),
]


async def test_any_certificate_name_can_match_subject(site: TlsGateway) -> None:
    source = await site.harness.credentials.source("mtls", name="billing", subject="unused.example.com")
    for subject, alternatives, common_names in MATCHES:
        await site.harness.credentials.change(source, "mtls", subject=subject)
        reply = await site.post(site.clients.issue(*alternatives, common_names=common_names))
        assert status_and_code(reply) == ACCEPTED, (alternatives, common_names)


async def test_fingerprint_matches_only_one_certificate(site: TlsGateway) -> None:
    """This lets you replace a leaked certificate without changing its names."""
    first, second = site.clients.issue(NAME), site.clients.issue(NAME)
    subject = fingerprint_subject(sha256(first.der).digest())
    await site.harness.credentials.source("mtls", name="billing", subject=subject)
    assert status_and_code(await site.post(first)) == ACCEPTED
    assert status_and_code(await site.post(second)) == INVALID


async def test_certificate_matching_two_tenants_is_rejected(site: TlsGateway) -> None:
    await site.harness.credentials.source("mtls", name="ours", subject=NAME)
    await site.harness.credentials.source("mtls", name="theirs", subject="theirs.example.com", tenant=OTHER)
    assert status_and_code(await site.post(site.clients.issue(NAME, "theirs.example.com"))) == INVALID


# Multiple credentials in one request.


async def test_bearer_and_mtls_source_requires_both(site: TlsGateway) -> None:
    made = await site.harness.credentials.source("bearer", "mtls", name="billing", subject=NAME)
    key = await site.harness.credentials.key("ingest", source="billing")
    right, wrong = site.clients.issue(NAME), site.clients.issue("stranger.example.com")
    for secret in (made.secret, key.secret):
        for _ in range(2):  # The second round uses the cached key.
            assert status_and_code(await site.post(right, bearer(secret))) == ACCEPTED
            assert status_and_code(await site.post(None, bearer(secret))) == MISSING
            assert status_and_code(await site.post(wrong, bearer(secret))) == INVALID
    assert status_and_code(await site.post(right)) == MISSING


async def test_unneeded_certificate_is_ignored(site: TlsGateway) -> None:
    """A machine may present its certificate to every server, so bearer authentication must ignore it."""
    await site.harness.credentials.source("mtls", name="theirs", subject=NAME, tenant=OTHER)
    for client in (site.clients.issue(NAME), site.clients.issue("stranger.example.com")):
        assert status_and_code(await site.post(client, bearer(site.admin.secret))) == ACCEPTED
    assert {each["tenant"] for each in await site.harness.sql("select tenant from journal")} == {"acct_default"}


# Long-lived connections.


Revocation = Callable[[Harness, IssuedCredential], Awaitable[object]]

REVOCATIONS: dict[str, Revocation] = {
    "source removed": lambda harness, made: harness.credentials.remove(made),
    "mtls removed": lambda harness, made: harness.credentials.change(made, "bearer"),
    "subject changed": lambda harness, made: harness.credentials.change(made, "mtls", subject="new.example.com"),
    "signature also required": lambda harness, made: harness.credentials.change(made, "mtls", "hmac", subject=NAME),
}


@pytest.mark.parametrize("end", slow_after(1, REVOCATIONS.values()), ids=REVOCATIONS)
async def test_revocation_applies_to_open_connections_on_every_gateway(
    database_dsn: str, tmp_path: Path, end: Revocation
) -> None:
    async with (
        Harness.start(database_dsn) as one,
        Harness.start(database_dsn) as two,
        tls_gateway(one, tmp_path) as site,
        listening(two, TlsConfig(site.server.certificate, site.server.key, site.clients.path), NO_PROXIES) as url,
    ):
        made = await one.credentials.source("mtls", name="billing", subject=NAME)
        context, batch = (
            site.context(site.clients.issue(NAME)),
            event_request(path=BATCH, body=b'[{"type":"a","payload":1}]'),
        )
        listing = request("GET", "/v1/endpoints")
        requests = [(event_request(), 202), (batch, 202), (listing, 403)]
        async with AsyncExitStack() as stack:
            connections = [
                (await stack.enter_async_context(await RawConnection.connect(each, context)), ask, status)
                for each in (site.url, url)
                for ask, status in requests
            ]
            bearer_connection = await stack.enter_async_context(await RawConnection.connect(url, site.context(None)))
            for wire, ask, status in connections:
                assert (await wire.exchange(ask)).status == status
            assert (
                status_and_code(await bearer_connection.exchange(event_request(bearer(site.admin.secret)))) == ACCEPTED
            )
            await end(one, made)
            for wire, ask, _ in connections:
                assert (await wire.exchange(ask)).status == 401
            assert (
                status_and_code(await bearer_connection.exchange(event_request(bearer(site.admin.secret)))) == ACCEPTED
            )


async def test_new_subject_applies_to_open_connection(
    site: TlsGateway,
) -> None:
    made = await site.harness.credentials.source("mtls", name="billing", subject="old.example.com")
    listing = request("GET", "/v1/endpoints")
    async with await site.connect(site.clients.issue(NAME)) as wire:
        assert status_and_code(await wire.exchange(listing)) == INVALID
        await site.harness.credentials.change(made, "mtls", subject=NAME)
        assert status_and_code(await wire.exchange(listing)) == (403, "scope_missing")
        assert status_and_code(await wire.exchange(event_request())) == ACCEPTED


async def test_relay_source_header_is_rejected_for_mtls_source(site: TlsGateway) -> None:
    await site.harness.credentials.source("mtls", name="billing", subject=NAME)
    async with await site.connect(site.clients.issue(NAME)) as wire:
        response = await wire.exchange(event_request(("Relay-Source", "billing")))
    assert response.status == 401
    assert "mtls" in response.json()["detail"]
    assert "Relay-Source" in response.json()["detail"]


async def test_pipelined_requests_are_authenticated_separately(site: TlsGateway) -> None:
    """Pipelined requests share the connection's certificate but have their own headers."""
    await site.harness.credentials.source("mtls", name="billing", subject=NAME)
    async with await site.connect(site.clients.issue(NAME)) as wire:
        listing, wrong = request("GET", "/v1/endpoints"), request("GET", "/v1/keys", headers=dict([bearer("rlk_no")]))
        await wire.write(event_request() + event_request(bearer(site.admin.secret)) + listing + wrong + event_request())
        await wire.write(request("GET", "/healthz") + event_request(bearer("rlk_no")) + event_request())
        received = await read_statuses(wire, 7)
        await wire.wait_closed()  # The server stops reading after it rejects a request with a body.
    assert received == [202, 202, 403, 401, 202, 200, 401]
    sources = [each["source"] for each in await site.harness.sql("select source from journal order by receipt_id")]
    assert sorted(sources) == sorted(["billing", f"key:{site.admin.name}", "billing"])


async def read_statuses(wire: RawConnection, count: int) -> list[int]:
    """Read the statuses of `count` responses, which may arrive in one chunk."""
    data, found = bytearray(), list[int]()
    async with asyncio.timeout(TIMEOUT_SECONDS):
        while len(found) < count:
            while not wire._buffer:
                wire._changed.clear()
                await wire._changed.wait()
            data += wire._buffer
            wire._buffer.clear()
            while b"\r\n\r\n" in data:
                head, rest = bytes(data).split(b"\r\n\r\n", 1)
                lines = dict(line.lower().split(b": ", 1) for line in head.split(b"\r\n")[1:])
                length = int(lines[b"content-length"])
                if len(rest) < length:
                    break
                found.append(int(head.split()[1]))
                data[:] = rest[length:]
    return found


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
async def test_resumed_session_keeps_certificate_and_honors_revocation(
    site: TlsGateway, version: ssl.TLSVersion
) -> None:
    """Resumption shortens the handshake but does not skip authentication."""
    made = await site.harness.credentials.source("mtls", name="billing", subject=NAME)
    context = site.context(site.clients.issue(NAME))
    context.maximum_version = version

    def ask(session: ssl.SSLSession | None) -> tuple[int, bool, ssl.SSLSession | None]:
        host, _, port = site.url.removeprefix("https://").partition(":")
        with (
            socket.create_connection((host, int(port)), TIMEOUT_SECONDS) as plain,
            context.wrap_socket(plain, server_hostname=host, session=session) as secure,
        ):
            secure.sendall(event_request())
            status = int(secure.recv(65_536).split()[1])
            return status, bool(secure.session_reused), secure.session

    status, reused, session = await asyncio.to_thread(ask, None)
    assert (status, reused) == (202, False)
    status, reused, session = await asyncio.to_thread(ask, session)
    assert (status, reused) == (202, True)
    await site.harness.credentials.remove(made)
    assert (await asyncio.to_thread(ask, session))[:2] == (401, True)


async def test_certificate_expiry_applies_to_open_connection(
    database_dsn: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ahead = dt.timedelta()
    runtime = replace(real_runtime(), now=lambda: dt.datetime.now(dt.UTC) + ahead)
    monkeypatch.setattr("tests.gateway.api.harness.real_runtime", lambda: runtime)
    listing = request("GET", "/v1/endpoints")
    async with Harness.start(database_dsn) as harness, tls_gateway(harness, tmp_path) as site:
        await harness.credentials.source("mtls", name="billing", subject=NAME)
        async with await site.connect(site.clients.issue(NAME, ends=dt.timedelta(hours=1))) as wire:
            assert status_and_code(await wire.exchange(event_request())) == ACCEPTED
            assert status_and_code(await wire.exchange(listing)) == (403, "scope_missing")
            ahead = dt.timedelta(hours=2)
            assert status_and_code(await wire.exchange(listing)) == INVALID
            assert (await wire.exchange(request("GET", "/healthz"))).status == 200
            assert status_and_code(await wire.exchange(event_request())) == INVALID


async def test_unparsable_certificate_is_rejected(
    harness: Harness, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def unreadable(_: bytes) -> None:
        raise InvalidCertificate("odd")

    monkeypatch.setattr(peers, "parse_certificate", unreadable)
    async with tls_gateway(harness, tmp_path) as site:
        await harness.credentials.source("mtls", name="billing", subject=NAME)
        assert status_and_code(await site.post(site.clients.issue(NAME))) == INVALID


# Certificates forwarded by a proxy.


@asynccontextmanager
async def behind_proxies(harness: Harness, directory: Path, *proxies: str) -> AsyncIterator[TlsGateway]:
    """Run a gateway that trusts these proxies."""
    networks = read({"RELAY_TRUSTED_PROXIES": ",".join(proxies)}).trusted_proxies
    async with tls_gateway(harness, directory, peers=PeerIdentifier(networks)) as site:
        yield site


def rfc9440_header(der: bytes) -> tuple[str, str]:
    """Encode a certificate as an RFC 9440 header."""
    return "Client-Cert", f":{b64encode(der).decode()}:"


def pem_header(der: bytes) -> tuple[str, str]:
    """Encode a certificate as nginx and Envoy do."""
    return "Client-Cert", quote(ssl.DER_cert_to_PEM_cert(der), safe="")


LOOPBACK_NETWORK = "127.0.0.0/8"


@pytest.mark.parametrize(("proxy", "written"), [(LOOPBACK_NETWORK, rfc9440_header), ("127.0.0.1/32", pem_header)])
async def test_trusted_proxy_forwards_client_certificate(
    harness: Harness, tmp_path: Path, proxy: str, written: Callable[[bytes], tuple[str, str]]
) -> None:
    async with behind_proxies(harness, tmp_path, proxy) as site:
        await harness.credentials.source("mtls", name="billing", subject=NAME)
        header = written(site.clients.issue(NAME).der)
        async with await site.connect(None) as wire:
            assert status_and_code(await wire.exchange(event_request(header))) == ACCEPTED
            assert (
                status_and_code(
                    await wire.exchange(event_request(header, path=BATCH, body=b'[{"type":"a","payload":1}]'))
                )
                == ACCEPTED
            )
            assert status_and_code(await wire.exchange(request("GET", "/v1/endpoints", headers=dict([header])))) == (
                403,
                "scope_missing",
            )
        assert status_and_code(await site.post(None)) == MISSING
        assert status_and_code(await site.post(None, written(site.clients.issue("x.example.com").der))) == INVALID


@pytest.mark.parametrize("proxy", slow_after(1, ["127.0.0.2/32", "10.0.0.0/8", "::1/128"]))
async def test_header_from_untrusted_peer_is_ignored(harness: Harness, tmp_path: Path, proxy: str) -> None:
    """The header neither authenticates the request nor causes an error."""
    async with behind_proxies(harness, tmp_path, proxy) as site:
        await harness.credentials.source("mtls", name="billing", subject=NAME)
        mine = site.clients.issue("mine.example.com")
        await harness.credentials.source("mtls", name="mine", subject="mine.example.com")
        for header in (rfc9440_header(site.clients.issue(NAME).der), ("Client-Cert", "nonsense")):
            assert status_and_code(await site.post(None, header)) == MISSING
            assert status_and_code(await site.post(None, header, bearer(site.admin.secret))) == ACCEPTED
            assert status_and_code(await site.post(mine, header)) == ACCEPTED
            assert await source_of_last_event(site) == "mine"


async def test_proxy_certificate_does_not_identify_its_client(harness: Harness, tmp_path: Path) -> None:
    async with behind_proxies(harness, tmp_path, LOOPBACK_NETWORK) as site:
        await harness.credentials.source("mtls", name="billing", subject=NAME)
        await harness.credentials.source("mtls", name="proxy", subject="proxy.example.com")
        proxy = site.clients.issue("proxy.example.com")
        assert status_and_code(await site.post(proxy)) == MISSING
        assert status_and_code(await site.post(proxy, rfc9440_header(site.clients.issue(NAME).der))) == ACCEPTED
        assert await source_of_last_event(site) == "billing"


MALFORMED_HEADERS: dict[str, Callable[[bytes], Headers]] = {
    "no colons": lambda der: [("Client-Cert", b64encode(der).decode())],
    "no closing colon": lambda der: [("Client-Cert", f":{b64encode(der).decode()}")],
    "invalid base64": lambda _: [("Client-Cert", ":=A=:")],
    "not a certificate": lambda _: [("Client-Cert", ":AAAA:")],
    "truncated": lambda der: [rfc9440_header(der[:-1])],
    "trailing byte": lambda der: [rfc9440_header(der + b"\0")],
    "two concatenated": lambda der: [rfc9440_header(der + der)],
    "two in a list": lambda der: [("Client-Cert", f"{rfc9440_header(der)[1]}, {rfc9440_header(der)[1]}")],
    "two headers": lambda der: [rfc9440_header(der), rfc9440_header(der)],
    "with a parameter": lambda der: [("Client-Cert", rfc9440_header(der)[1] + ";a=1")],
    "two in PEM": lambda der: [("Client-Cert", pem_header(der)[1] * 2)],
    "too long": lambda _: [("Client-Cert", ":" + "A" * MAX_HEADER_BYTES + ":")],
    "PEM without an end": lambda _: [("Client-Cert", "-----BEGIN CERTIFICATE-----" + " " * 16_000 + "x")],
    "long and PEM": lambda der: [("Client-Cert", pem_header(der)[1] + "%0A" * MAX_HEADER_BYTES)],
}


async def test_malformed_certificate_header_is_rejected(harness: Harness, tmp_path: Path) -> None:
    """A valid bearer token does not help, because the proxy's intent is unknown."""
    async with behind_proxies(harness, tmp_path, LOOPBACK_NETWORK) as site:
        await harness.credentials.source("mtls", name="billing", subject=NAME)
        der = site.clients.issue(NAME).der
        for name, broken in MALFORMED_HEADERS.items():
            for more in ([], [bearer(site.admin.secret)]):
                assert status_and_code(await site.post(None, *broken(der), *more)) == (400, "malformed"), name
        assert not await harness.count("journal")


async def test_oversized_certificate_header_is_rejected(harness: Harness, tmp_path: Path) -> None:
    async with behind_proxies(harness, tmp_path, LOOPBACK_NETWORK) as site:
        try:
            reply = await site.post(None, ("Client-Cert", ":" + "A" * 100_000 + ":"), bearer(site.admin.secret))
        except ConnectionClosed:  # Closing with unread data can reset the connection before the response arrives.
            return
        assert status_and_code(reply) == (400, "malformed")


async def test_invalid_forwarded_certificate_is_rejected(harness: Harness, tmp_path: Path) -> None:
    async with behind_proxies(harness, tmp_path, LOOPBACK_NETWORK) as site:
        await harness.credentials.source("mtls", name="billing", subject=NAME)
        for defect, client in invalid_certificates(site.clients).items():
            assert status_and_code(await site.post(None, rfc9440_header(client.der))) == INVALID, defect


async def test_empty_header_means_no_certificate(harness: Harness, tmp_path: Path) -> None:
    async with behind_proxies(harness, tmp_path, LOOPBACK_NETWORK) as site:
        for header in (("Client-Cert", ""), ("Client-Cert", "::")):
            assert status_and_code(await site.post(None, header, bearer(site.admin.secret))) == ACCEPTED
            assert status_and_code(await site.post(None, header)) == MISSING


async def test_trusted_proxy_works_without_tls(harness: Harness) -> None:
    networks = read({"RELAY_TRUSTED_PROXIES": LOOPBACK_NETWORK}).trusted_proxies
    async with listening(harness, None, PeerIdentifier(networks)) as url:
        await harness.credentials.key()
        async with await RawConnection.connect(url) as wire:
            assert status_and_code(await wire.exchange(event_request(("Client-Cert", ":AAAA:")))) == (400, "malformed")


@pytest.mark.parametrize(
    ("proxies", "address", "is_proxy"),
    [
        ("10.0.0.0/8", "10.1.2.3", True),
        ("10.0.0.0/8", "11.1.2.3", False),
        ("10.0.0.0/8", "::ffff:10.1.2.3", True),
        ("10.0.0.0/8", "::10.1.2.3", False),
        ("fd00::/8", "fd00::1%eth0", True),
        ("10.0.0.1", "10.0.0.1", True),
        ("10.0.0.0/8,fd00::/8", "fe80::1", False),
    ],
)
def test_proxy_is_recognized_by_ipv4_or_ipv6_address(proxies: str, address: str, is_proxy: bool) -> None:
    networks = read({"RELAY_TRUSTED_PROXIES": proxies}).trusted_proxies
    found = PeerIdentifier(networks).identify(asyncio.Transport(), address)
    assert (found is not None and found.is_proxy) == is_proxy


# The client CA file.


@pytest.mark.parametrize("text", [None, "", "no certificate\n", "-----BEGIN CERTIFICATE-----\nAAAA\n"])
def test_unusable_client_ca_file_gives_one_line_error(tmp_path: Path, text: str | None) -> None:
    server, cas = issue(tmp_path, "localhost"), tmp_path / "clients.pem"
    if text is not None:
        cas.write_text(text)
    settings = {
        "RELAY_TLS_CERT": str(server.certificate),
        "RELAY_TLS_KEY": str(server.key),
        "RELAY_TLS_CLIENT_CA": str(cas),
    }
    with pytest.raises(CannotRun, match="RELAY_TLS_CLIENT_CA") as error:
        tls_from_settings(read(settings))
    assert "\n" not in str(error.value)
    assert str(cas) in str(error.value)


def test_client_ca_file_with_only_a_crl_is_rejected(tmp_path: Path) -> None:
    now = dt.datetime.now(dt.UTC)
    crl = (
        x509.CertificateRevocationListBuilder()
        .issuer_name(x509.Name([]))
        .last_update(now)
        .next_update(now + LONG)
        .sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256())
    )
    server, cas = issue(tmp_path, "localhost"), tmp_path / "clients.pem"
    cas.write_bytes(crl.public_bytes(serialization.Encoding.PEM))
    with pytest.raises(CannotRun, match="RELAY_TLS_CLIENT_CA"):
        TlsConfig(server.certificate, server.key, cas).context()
