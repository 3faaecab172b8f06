"""The dispatcher ignores proxies, credentials and CA settings that it inherits from its environment."""

from __future__ import annotations

import pytest

from tests.support.forbidden import Trap
from tests.support.installation import add_endpoint, eventually, post
from tests.support.receiver import Receiver
from tests.system.conftest import Running

WITHIN = 60.0


async def test_no_proxy_and_no_netrc_of_the_environment_has_a_part_in_sending(
    undispatched: Running, receiver: Receiver, request: pytest.FixtureRequest
) -> None:
    installation, gateway = undispatched.installation, undispatched.gateway
    with Trap() as proxy:
        for name in ("http_proxy", "https_proxy", "all_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"):
            installation.environment[name] = f"http://127.0.0.1:{proxy.port}"
        installation.environment |= {"no_proxy": "", "NO_PROXY": "", "NETRC": str(installation.folder / ".netrc")}
        netrc = installation.folder / ".netrc"
        request.addfinalizer(netrc.unlink)
        netrc.write_text(
            "machine 127.0.0.1 login someone password hush\nmachine localhost login someone password hush\n"
            "default login anyone password hush\n"
        )
        installation.dispatcher()
        for host in ("127.0.0.1", "localhost"):
            add_endpoint(gateway, f"http://{host}:{receiver.port}/ok", event_types=["env.sent"])
        assert post(gateway, b"{}", relay_event_type="env.sent").status_code == 202
        arrivals = receiver.wait_for(2, WITHIN)
        assert proxy.connections == 0
    names = {name.lower() for arrival in arrivals for name, _ in arrival.headers}
    assert not names & {"authorization", "proxy-authorization", "proxy-connection", "via"}


async def test_no_setting_of_the_environment_turns_verification_off(undispatched: Running) -> None:
    """Variables that other programs honor point to the receiver's CA, but Relay must not read them."""
    installation, gateway = undispatched.installation, undispatched.gateway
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
        classes = await attempted(undispatched)
        assert secure.received() == []
    assert classes == ["tls_certificate"]


async def attempted(undispatched: Running) -> list[str]:
    """Wait for an attempt, and return the error classes of all attempts."""

    async def classes() -> list[str]:
        return [row[0] for row in await undispatched.fetch("select error_class from delivery_attempts")]

    return await eventually(classes, WITHIN, "an attempt is recorded")
