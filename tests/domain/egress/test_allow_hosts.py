"""`allow_hosts` allows exactly its entries, and only for the team. These tests use the pure policy and no socket."""

from dataclasses import replace
from ipaddress import ip_address, ip_network

import pytest

from relay.domain.egress.addresses import SPECIAL_IPV4, SPECIAL_IPV6
from relay.domain.egress.policy import EgressPolicy, EgressRejection, check_addresses, check_server, check_url

SETTING = "RELAY_EGRESS_ALLOW_HOSTS"
POLICY = EgressPolicy(
    allow_hosts=frozenset({"web:8000", "web:8080", "app:443", "127.0.0.1:3000", "127.0.0.1:8080", "[::1]:80"}),
    own_addresses=frozenset({ip_address("10.0.0.7"), ip_address("198.41.0.4")}),
    own_ports=frozenset({8080}),
    own_loopback_ports=frozenset({8080}),
)
METADATA = [str(each.network[0]) for each in (*SPECIAL_IPV4, *SPECIAL_IPV6) if each.reason == "metadata"]


def check(url, *addresses, **changes):
    policy = replace(POLICY, **changes)
    target = check_url(policy, url)
    return target if isinstance(target, EgressRejection) else check_addresses(policy, target, addresses)


@pytest.mark.parametrize(
    ("url", "address"),
    [
        ("http://WEB:8000/hook", "10.0.0.5"),
        ("https://web:8000/", "fd00::1"),
        ("http://web:8000/", "10.0.0.7"),
        ("https://app/", "198.41.0.4"),
        ("http://127.0.0.1:3000/", "127.0.0.1"),
        ("http://[0::1]/", "::1"),
    ],
)
def test_entry_applies_only_to_the_team(url, address):
    assert check(url, address) is None
    assert SETTING not in check(url, address, for_customer=True).detail
    assert "RELAY_" not in check(url, address, public_only=True).detail


@pytest.mark.parametrize(
    ("url", "entry"),
    [
        ("http://web:8001/", "web:8001"),
        ("https://web:8001/", "web:8001"),
        ("https://web/", "web:443"),
        ("http://a.web:8000/", "a.web:8000"),
        ("https://a.app/", "a.app:443"),
        ("http://localhost:3000/", "localhost:3000"),
        ("http://[::1]:3000/", "[::1]:3000"),
    ],
)
def test_rejection_names_the_entry_that_allows_the_url(url, entry):
    assert {entry, SETTING} <= set(check(url, "127.0.0.1").detail.replace(";", "").split())
    assert check(url, "127.0.0.1", allow_hosts=frozenset({entry})) is None


@pytest.mark.parametrize(
    "address", [*METADATA, "::ffff:169.254.169.254", "64:ff9b::169.254.169.254", "::", "224.0.0.1", "invalid"]
)
def test_entry_is_neither_used_nor_suggested_for_forbidden_addresses(address):
    for url in ("http://web:8000/", "https://other/"):
        assert SETTING not in check(url, "8.8.8.8", address).detail


def test_listed_metadata_address_gains_nothing():
    url, listed = "http://169.254.169.254/", replace(POLICY, allow_hosts=frozenset({"169.254.169.254:80"}))
    assert check_url(listed, url).reason == "metadata"
    assert check_url(replace(listed, allow_cidrs=(ip_network("169.254.169.254"),)), url).reason == "scheme"


@pytest.mark.parametrize("address", ["127.0.0.1", "::1", "::ffff:127.0.0.2", "10.0.0.7", "198.41.0.4"])
def test_own_port_stays_blocked(address):
    assert check("http://web:8080/", address).reason == "own_address"
    assert check("http://web:8080/", "10.0.0.8") is None


@pytest.mark.parametrize("address", ["10.0.0.7", "198.41.0.4"])
def test_allowed_network_opens_the_other_ports_of_an_own_address(address):
    allowed = {"allow_cidrs": (ip_network(address),), "allowed_ports": None}
    assert check("https://other/", address, **allowed) is None
    assert check("https://other/", address).reason == "own_address"
    assert check("https://other:8080/", address, **allowed).reason == "own_address"
    assert check("https://other/", address, public_only=True, **allowed).reason == "own_address"
    assert check("https://other/", address, for_customer=True, **allowed).reason == "own_address"


def test_entry_applies_to_a_broker():
    def check_broker(policy, server, address):
        return check_server(policy, server, tls=False, standard_ports=(), addresses=[address])

    assert check_broker(POLICY, "web:8000", "10.0.0.5").port == 8000
    assert check_broker(POLICY, "web:8000", METADATA[0]).reason == "metadata"
    assert check_broker(POLICY, "web:8001", "10.0.0.5").reason == "scheme"
    assert check_broker(replace(POLICY, for_customer=True), "web:8000", "10.0.0.5").reason == "scheme"


def test_broker_is_checked_before_it_is_resolved():
    policy = replace(POLICY, allowed_ports=None)
    assert check_server(policy, "127.0.0.1:3000", tls=True, standard_ports=()).port == 3000
    assert check_server(policy, "127.0.0.1:3001", tls=True, standard_ports=()).missing_entry == "127.0.0.1:3001"
    assert check_server(policy, "web:8000/path", tls=True, standard_ports=()).reason == "host"
