"""The dispatcher ignores proxies, credentials and CA settings that it inherits from its environment."""

import pytest

from tests.support.forbidden import ConnectionTrap
from tests.support.installation import add_endpoint, eventually, post
from tests.support.servers.receiver import Receiver
from tests.system.conftest import SharedRelay

pytestmark = pytest.mark.slow

DEADLINE = 60.0


async def test_proxy_variables_and_netrc_are_ignored(
    gateways_only: SharedRelay, receiver: Receiver, request: pytest.FixtureRequest
) -> None:
    installation, gateway = gateways_only.installation, gateways_only.gateway
    with ConnectionTrap() as proxy:
        for name in ("http_proxy", "https_proxy", "all_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"):
            installation.environment[name] = f"http://127.0.0.1:{proxy.port}"
        installation.environment |= {"no_proxy": "", "NO_PROXY": "", "NETRC": str(installation.directory / ".netrc")}
        netrc = installation.directory / ".netrc"
        request.addfinalizer(netrc.unlink)
        netrc.write_text(
            "machine 127.0.0.1 login someone password hush\nmachine localhost login someone password hush\n"
            "default login anyone password hush\n"
        )
        installation.dispatcher()
        for host in ("127.0.0.1", "localhost"):
            add_endpoint(gateway, f"http://{host}:{receiver.port}/ok", event_types=["env.sent"])
        assert post(gateway, b"{}", relay_event_type="env.sent").status_code == 202
        arrivals = receiver.wait_for(2, DEADLINE)
        assert proxy.connections == 0
    names = {name.lower() for arrival in arrivals for name, _ in arrival.headers}
    assert not names & {"authorization", "proxy-authorization", "proxy-connection", "via"}


async def test_environment_cannot_disable_tls_verification(gateways_only: SharedRelay) -> None:
    """Variables that other programs honor point to the receiver's CA, but Relay must not read them."""
    installation, gateway = gateways_only.installation, gateways_only.gateway
    with Receiver(tls=True) as secure:
        installation.environment |= {
            "SSL_CERT_FILE": str(secure.ca_file),
            "SSL_CERT_DIR": str(secure.ca_file.parent),
            "CURL_CA_BUNDLE": str(secure.ca_file),
            "REQUESTS_CA_BUNDLE": str(secure.ca_file),
            "PYTHONHTTPSVERIFY": "0",
            "CURL_INSECURE": "1",
        }
        installation.dispatcher(retry_max_attempts="1")
        add_endpoint(gateway, secure.url("/ok"), event_types=["env.tls"])
        assert post(gateway, b"{}", relay_event_type="env.tls").status_code == 202
        classes = await wait_for_error_classes(gateways_only)
        assert secure.received() == []
    assert classes == ["tls_certificate"]


async def wait_for_error_classes(undispatched: SharedRelay) -> list[str]:
    """Wait for an attempt, and return the error classes of all attempts."""

    async def classes() -> list[str]:
        return [row[0] for row in await undispatched.fetch("select error_class from all_attempts")]

    return await eventually(classes, DEADLINE, "an attempt is recorded")
