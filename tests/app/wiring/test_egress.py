"""Tests for the egress policy that the gateway and the dispatcher build from settings."""

from ipaddress import ip_address, ip_network

import pytest

from relay.app.wiring.egress import egress_policy
from relay.domain.egress.policy import EgressRejection, EgressRejectionReason, ParsedUrl, check_url
from relay.settings import read


def test_default_policy_allows_only_public_https_on_443() -> None:
    policy = egress_policy(read({}))
    assert (policy.allow_private, policy.require_https, policy.allowed_ports) == (False, True, frozenset({443}))


def test_allow_private_endpoints_permits_http_and_any_port() -> None:
    policy = egress_policy(read({"RELAY_ALLOW_PRIVATE_ENDPOINTS": "true"}))
    assert (policy.allow_private, policy.require_https, policy.allowed_ports) == (True, False, None)


def test_allowed_cidrs_come_from_settings() -> None:
    policy = egress_policy(read({"RELAY_EGRESS_ALLOW_CIDRS": "10.1.0.0/16"}))
    assert policy.allow_cidrs == (ip_network("10.1.0.0/16"),)


def test_own_address_is_rejected() -> None:
    policy = egress_policy(read({"RELAY_METRICS_BIND": "93.184.215.14:9091"}))
    assert policy.own_addresses == {ip_address("93.184.215.14")}
    result = check_url(policy, "https://93.184.215.14/hooks")
    assert isinstance(result, EgressRejection)
    assert result.reason is EgressRejectionReason.OWN_ADDRESS


@pytest.mark.parametrize("bind", ["127.0.0.1:9091", "[::1]:9091", "0.0.0.0:9091", "localhost:9091"])
@pytest.mark.parametrize("host", ["127.0.0.1", "[::1]", "localhost", "[::ffff:127.0.0.1]"])
def test_own_port_is_rejected_even_if_loopback_is_allowed(bind: str, host: str) -> None:
    allowed = {"RELAY_EGRESS_ALLOW_CIDRS": "127.0.0.0/8,::1/128", "RELAY_ALLOWED_PORTS": "*"}
    policy = egress_policy(read({"RELAY_BIND": "127.0.0.1:8080", "RELAY_METRICS_BIND": bind, **allowed}))
    ours = [check_url(policy, f"https://{host}:{port}/") for port in (8080, 9091)]
    assert [each.reason for each in ours if isinstance(each, EgressRejection)] == [
        EgressRejectionReason.OWN_ADDRESS
    ] * 2
    assert isinstance(check_url(policy, f"https://{host}:9092/"), ParsedUrl)


def test_port_bound_on_other_address_is_allowed_on_loopback() -> None:
    allowed = {"RELAY_EGRESS_ALLOW_CIDRS": "127.0.0.0/8", "RELAY_ALLOWED_PORTS": "*"}
    policy = egress_policy(read({"RELAY_BIND": "127.0.0.1:0", "RELAY_METRICS_BIND": "93.184.215.14:9091", **allowed}))
    assert policy.own_loopback_ports == frozenset()
    assert isinstance(check_url(policy, "https://127.0.0.1:9091/"), ParsedUrl)
