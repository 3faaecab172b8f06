"""TLS connections to a real server, with a private CA and with a client certificate."""

from collections.abc import Callable
from pathlib import Path

import pytest

from relay.broker import BrokerUnavailable, RedisStreams
from tests.broker.backends import deliveries, ids, unavailable_because
from tests.support.certificates import ClientCA, ServerCertificate, issue
from tests.support.installation import LOOPBACK, free_port
from tests.support.servers.stream_server import StreamServer

Connect = Callable[..., RedisStreams]

# The server from the wheel is built without TLS.
pytestmark = pytest.mark.parametrize("own_server", ["redis"], indirect=True)


@pytest.fixture
def certificate(tmp_path: Path) -> ServerCertificate:
    (directory := tmp_path / "certificates").mkdir()
    return issue(directory, LOOPBACK)


def tls_options(certificate: ServerCertificate, *more: str, clients: ClientCA | None = None) -> tuple[int, list[str]]:
    """Return a port and the server options for TLS on it. With `clients`, require a certificate from that CA."""
    port = free_port()
    files = ["--tls-cert-file", str(certificate.certificate), "--tls-key-file", str(certificate.key)]
    ca = ["--tls-ca-cert-file", str(clients.path if clients else certificate.ca_file)]
    client_auth = ["--tls-auth-clients", "yes" if clients else "no"]
    return port, ["--tls-port", str(port), *files, *ca, *client_auth, *more]


async def test_ids_are_sent_over_tls(
    own_server: Callable[..., StreamServer], connect: Connect, certificate: ServerCertificate
) -> None:
    port, options = tls_options(certificate)
    own_server(*options)
    broker = connect(f"rediss://{LOOPBACK}:{port}?ssl_ca_certs={certificate.ca_file}")
    await broker.announce([ids(3)])
    assert deliveries(tuple(await broker.receive(count=1, wait_seconds=1))) == ids(3)


async def test_unknown_ca_is_rejected(
    own_server: Callable[..., StreamServer], connect: Connect, certificate: ServerCertificate
) -> None:
    port, options = tls_options(certificate)
    own_server(*options)
    with pytest.raises(BrokerUnavailable, match="certificate verify failed"):
        await connect(f"rediss://{LOOPBACK}:{port}").backlog()


async def test_wrong_hostname_is_rejected(
    own_server: Callable[..., StreamServer], connect: Connect, certificate: ServerCertificate
) -> None:
    port, options = tls_options(certificate)
    own_server(*options)
    with pytest.raises(BrokerUnavailable, match="certificate verify failed"):
        await connect(f"rediss://localhost:{port}?ssl_ca_certs={certificate.ca_file}").backlog()


async def test_client_certificate_is_presented(
    own_server: Callable[..., StreamServer], connect: Connect, certificate: ServerCertificate, tmp_path: Path
) -> None:
    ca = ClientCA(tmp_path)
    port, options = tls_options(certificate, clients=ca)
    own_server(*options)
    client_certificate = ca.issue("relay")
    url = f"rediss://{LOOPBACK}:{port}?ssl_ca_certs={certificate.ca_file}"
    with pytest.raises(BrokerUnavailable):
        await connect(url).backlog()
    await connect(f"{url}&ssl_certfile={client_certificate.certificate}&ssl_keyfile={client_certificate.key}").announce(
        [ids(3)]
    )


async def test_plaintext_to_tls_port_fails(
    own_server: Callable[..., StreamServer], connect: Connect, certificate: ServerCertificate
) -> None:
    port, options = tls_options(certificate)
    own_server(*options)
    with unavailable_because("unreachable"):
        await connect(f"redis://{LOOPBACK}:{port}").backlog()


@pytest.mark.slow
async def test_sentinel_and_primary_are_reached_over_tls(
    own_server: Callable[..., StreamServer], connect: Connect, certificate: ServerCertificate
) -> None:
    port, options = tls_options(certificate)
    own_server(*options)
    sentinel_port, lines = tls_options(certificate, "--tls-replication", "yes")
    pairs = zip(lines[::2], lines[1::2], strict=True)
    monitor = f"sentinel monitor mymaster {LOOPBACK} {port} 1"
    own_server(*(f"{name.removeprefix('--')} {value}" for name, value in pairs), monitor, sentinel=True)
    url = f"rediss+sentinel://{LOOPBACK}:{sentinel_port}/mymaster?ssl_ca_certs={certificate.ca_file}"
    broker = connect(url)
    await broker.announce([ids(3)])
    assert deliveries(tuple(await broker.receive(count=1, wait_seconds=1))) == ids(3)
