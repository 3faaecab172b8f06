"""Tests for binding listening sockets."""

from __future__ import annotations

import socket

import pytest

from relay.process.errors import CannotRun
from relay.process.sockets import address_of, listen, url_of
from relay.settings import Bind


def test_port_0_takes_a_free_port_and_the_address_says_which() -> None:
    with listen(Bind("127.0.0.1", 0), "RELAY_BIND") as listener:
        address = address_of(listener)
        assert address.host == "127.0.0.1"
        with socket.create_connection((address.host, address.port), timeout=60):
            pass


def test_a_port_that_is_taken_names_the_setting_to_change() -> None:
    with listen(Bind("127.0.0.1", 0), "RELAY_BIND") as listener:
        taken = address_of(listener)
        with pytest.raises(CannotRun, match=rf"127\.0\.0\.1:{taken.port}\b.*RELAY_METRICS_BIND"):
            listen(taken, "RELAY_METRICS_BIND")


def test_an_address_of_another_machine_is_refused_in_words() -> None:
    with pytest.raises(CannotRun, match=r"192\.0\.2\.1.*RELAY_BIND"):
        listen(Bind("192.0.2.1", 0), "RELAY_BIND")


def test_a_hostname_that_does_not_resolve_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    def unknown(*_, **__):
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")

    monkeypatch.setattr(socket, "getaddrinfo", unknown)
    with pytest.raises(CannotRun, match=r"no-such-host\.invalid.*RELAY_BIND"):
        listen(Bind("no-such-host.invalid", 0), "RELAY_BIND")


@pytest.mark.parametrize(
    ("host", "url"),
    [
        ("127.0.0.1", "http://127.0.0.1:80"),
        ("0.0.0.0", "http://127.0.0.1:80"),
        ("::", "http://[::1]:80"),
        ("::1", "http://[::1]:80"),
    ],
)
def test_a_url_leads_this_machines_own_programs_to_the_address(host: str, url: str) -> None:
    assert url_of(Bind(host, 80)) == url
