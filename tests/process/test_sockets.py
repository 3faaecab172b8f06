"""Tests for binding listening sockets."""

import socket

import pytest

from relay.process.errors import CannotRun
from relay.process.sockets import bound_address, listen, local_url
from relay.settings import BindAddress


def test_port_0_binds_a_free_port() -> None:
    with listen(BindAddress("127.0.0.1", 0), "RELAY_BIND") as listener:
        address = bound_address(listener)
        assert address.host == "127.0.0.1"
        with socket.create_connection((address.host, address.port), timeout=60):
            pass


def test_port_in_use_error_names_the_setting() -> None:
    with listen(BindAddress("127.0.0.1", 0), "RELAY_BIND") as listener:
        taken = bound_address(listener)
        with pytest.raises(CannotRun, match=rf"127\.0\.0\.1:{taken.port}\b.*RELAY_METRICS_BIND"):
            listen(taken, "RELAY_METRICS_BIND")


def test_nonlocal_address_is_rejected() -> None:
    with pytest.raises(CannotRun, match=r"192\.0\.2\.1.*RELAY_BIND"):
        listen(BindAddress("192.0.2.1", 0), "RELAY_BIND")


def test_a_hostname_that_does_not_resolve_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    def unknown(*_, **__):
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")

    monkeypatch.setattr(socket, "getaddrinfo", unknown)
    with pytest.raises(CannotRun, match=r"no-such-host\.invalid.*RELAY_BIND"):
        listen(BindAddress("no-such-host.invalid", 0), "RELAY_BIND")


@pytest.mark.parametrize(
    ("host", "url"),
    [
        ("127.0.0.1", "http://127.0.0.1:80"),
        ("0.0.0.0", "http://127.0.0.1:80"),
        ("::", "http://[::1]:80"),
        ("::1", "http://[::1]:80"),
    ],
)
def test_url_for_bind_address_is_reachable_locally(host: str, url: str) -> None:
    assert local_url(BindAddress(host, 80)) == url
