"""The egress policy, which prevents SSRF. An address that cannot be classified is rejected."""

import itertools
from ipaddress import ip_address, ip_network

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.egress.addresses import SPECIAL_IPV4, SPECIAL_IPV6
from relay.domain.egress.policy import (
    ALLOWED_IN_DEVELOPMENT,
    NEVER_ALLOWED,
    EgressPolicy,
    EgressRejection,
    EgressRejectionReason,
    ParsedUrl,
    check_address,
    check_addresses,
    check_url,
)

PRODUCTION = EgressPolicy()
NAMED = check_url(PRODUCTION, "https://example.com/")
DEVELOPMENT = EgressPolicy(allow_private=True, require_https=False, allowed_ports=None)
ALLOW_ALL_CIDRS = EgressPolicy(allow_cidrs=(ip_network("0.0.0.0/0"), ip_network("::/0")))

# If several rows start at the same address, the first one applies.
FIRST_ADDRESSES = {str(row.network[0]): row.reason for row in reversed(SPECIAL_IPV4 + SPECIAL_IPV6)}


def _reason(result: ParsedUrl | EgressRejection | None) -> EgressRejectionReason | None:
    return result.reason if isinstance(result, EgressRejection) else None


def _address_reason(policy: EgressPolicy, ip: str | bytes) -> EgressRejectionReason | None:
    return _reason(check_address(policy, ip))


def test_public_https_url_is_allowed() -> None:
    target = check_url(PRODUCTION, "https://example.com/hook")
    assert isinstance(target, ParsedUrl)
    assert target.url == "https://example.com/hook"


def test_unparsable_url_is_rejected_first() -> None:
    assert _reason(check_url(DEVELOPMENT, "https://user@example.com/")) is EgressRejectionReason.USERINFO


def test_http_is_allowed_only_if_https_is_not_required() -> None:
    lenient = EgressPolicy(require_https=False, allowed_ports=frozenset({80}))
    assert _reason(check_url(PRODUCTION, "http://example.com:443/")) is EgressRejectionReason.SCHEME
    assert _reason(check_url(lenient, "http://example.com/")) is None


def test_only_allowed_ports_are_accepted() -> None:
    two_ports = EgressPolicy(allowed_ports=frozenset({443, 8443}))
    rejection = check_url(two_ports, "https://example.com:6379/")
    assert isinstance(rejection, EgressRejection)
    assert (rejection.reason, "8443" in rejection.detail) == (EgressRejectionReason.PORT, True)
    assert _reason(check_url(two_ports, "https://example.com:8443/")) is None
    assert _reason(check_url(EgressPolicy(allowed_ports=None), "https://example.com:6379/")) is None
    assert (
        _reason(check_url(EgressPolicy(allowed_ports=frozenset()), "https://example.com/"))
        is EgressRejectionReason.PORT
    )


def test_address_literal_is_checked_without_dns() -> None:
    expected = {
        "https://127.0.0.1/": EgressRejectionReason.LOOPBACK,
        "https://[::1]/admin": EgressRejectionReason.LOOPBACK,
        "https://[::ffff:127.0.0.1]/": EgressRejectionReason.LOOPBACK,
        "https://[::ffff:7f00:1]/": EgressRejectionReason.LOOPBACK,
        "https://[::ffff:a9fe:a9fe]/": EgressRejectionReason.METADATA,
        "https://[::ffff:100.64.0.1]/": EgressRejectionReason.SHARED,
        "https://[fd00::1]/": EgressRejectionReason.PRIVATE,
        "https://[fe80::1]/": EgressRejectionReason.LINK_LOCAL,
        "https://[::127.0.0.1]/": EgressRejectionReason.TRANSITION,
        "https://[::a9fe:a9fe]/": EgressRejectionReason.TRANSITION,
        "https://[::]/": EgressRejectionReason.UNSPECIFIED,
        "https://[2002:7f00:1::1]/": EgressRejectionReason.TRANSITION,
        "https://[2001:0:4136:e378:8000:63bf:f5ff:fffe]/": EgressRejectionReason.TRANSITION,
        "https://[64:ff9b:1:fffe::1]/": EgressRejectionReason.TRANSITION,
        "https://①②⑦.⓪.⓪.①/": EgressRejectionReason.LOOPBACK,
        "https://169.254.169.254/latest/meta-data/": EgressRejectionReason.METADATA,
        "https://168.63.129.16/": EgressRejectionReason.METADATA,
        "https://[::ffff:8.8.8.8]/": None,
        "https://[2001:4860:4860::8888]/": None,
    }
    assert {url: _reason(check_url(PRODUCTION, url)) for url in expected} == expected


def test_localhost_names_are_always_loopback() -> None:
    hosts = ["localhost", "LOCALHOST", "a.b.localhost", "ⓛocalhost"]
    assert [_reason(check_url(PRODUCTION, f"https://{host}/")) for host in hosts] == [
        EgressRejectionReason.LOOPBACK
    ] * 4
    assert [_reason(check_url(DEVELOPMENT, f"http://{host}:9099/")) for host in hosts] == [None] * 4
    assert _reason(check_url(PRODUCTION, "https://notlocalhost/")) is None


def test_production_rejects_every_special_range_with_its_reason() -> None:
    assert {ip: _address_reason(PRODUCTION, ip) for ip in FIRST_ADDRESSES} == FIRST_ADDRESSES


def test_allow_private_permits_only_private_ranges() -> None:
    blocked = {ip: reason for ip, reason in FIRST_ADDRESSES.items() if _address_reason(DEVELOPMENT, ip)}
    assert blocked == {ip: reason for ip, reason in FIRST_ADDRESSES.items() if reason not in ALLOWED_IN_DEVELOPMENT}
    assert EgressRejectionReason.METADATA in blocked.values()


def test_allowed_cidrs_never_permit_reserved_or_metadata_ranges() -> None:
    never = NEVER_ALLOWED | {EgressRejectionReason.METADATA}
    nat64 = {"64:ff9b::": EgressRejectionReason.UNSPECIFIED}
    blocked = {ip: reason for ip in FIRST_ADDRESSES if (reason := _address_reason(ALLOW_ALL_CIDRS, ip))}
    assert blocked == {ip: reason for ip, reason in FIRST_ADDRESSES.items() if reason in never} | nat64


METADATA = [str(row.network[0]) for row in SPECIAL_IPV4 + SPECIAL_IPV6 if row.reason is EgressRejectionReason.METADATA]


@pytest.mark.parametrize("ip", METADATA)
def test_metadata_service_is_allowed_only_by_exact_address(ip: str) -> None:
    address = ip_address(ip)
    around = [ip_network((ip, prefix), strict=False) for prefix in range(address.max_prefixlen)]
    assert {_address_reason(EgressPolicy(allow_cidrs=(each,)), ip) for each in around} == {
        EgressRejectionReason.METADATA
    }
    assert _address_reason(EgressPolicy(allow_cidrs=(*around, ip_network(ip))), ip) is None
    assert len(METADATA) == 9


def test_metadata_service_behind_nat64_needs_address_and_prefix() -> None:
    nat64, service = ip_network("64:ff9b::/96"), ip_network("169.254.169.254/32")
    ip = "64:ff9b::169.254.169.254"
    around = EgressPolicy(allow_cidrs=(nat64, ip_network("169.254.0.0/16")))
    assert _address_reason(around, ip) is EgressRejectionReason.METADATA
    assert _address_reason(EgressPolicy(allow_cidrs=(nat64, service)), ip) is None


def test_allowed_cidr_permits_only_its_range() -> None:
    policy = EgressPolicy(allow_cidrs=(ip_network("10.1.0.0/16"), ip_network("fd00:1::/32")))
    ips = ["10.1.2.3", "::ffff:10.1.2.3", "fd00:1::1", "10.2.0.1", "fd00:2::1", "127.0.0.1"]
    private, loopback = EgressRejectionReason.PRIVATE, EgressRejectionReason.LOOPBACK
    assert [_address_reason(policy, ip) for ip in ips] == [None, None, None, private, private, loopback]


def test_allowing_nat64_permits_only_public_addresses() -> None:
    policy = EgressPolicy(allow_cidrs=(ip_network("64:ff9b::/96"),))
    assert _address_reason(policy, "64:ff9b::8.8.8.8") is None
    assert _address_reason(policy, "64:ff9b::169.254.169.254") is EgressRejectionReason.METADATA
    assert _address_reason(policy, "64:ff9b::10.0.0.1") is EgressRejectionReason.PRIVATE


def test_own_addresses_are_rejected_even_if_public_or_allowed() -> None:
    own = frozenset({ip_address("198.41.0.4"), ip_address("10.0.0.7")})
    policy = EgressPolicy(own_addresses=own, allow_cidrs=(ip_network("10.0.0.0/8"),))
    reasons = [_address_reason(policy, ip) for ip in ("198.41.0.4", "::ffff:198.41.0.4", "10.0.0.7")]
    assert reasons == [EgressRejectionReason.OWN_ADDRESS] * 3
    assert _address_reason(policy, "10.0.0.8") is None


def test_own_loopback_ports_are_rejected_even_if_cidr_is_allowed() -> None:
    allowed = (ip_network("127.0.0.0/8"), ip_network("::1/128"), ip_network("10.0.0.0/8"))
    policy = EgressPolicy(allow_cidrs=allowed, own_loopback_ports=frozenset({8080}))
    result = [check_address(policy, ip, 8080) for ip in ("127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1")]
    assert [_reason(each) for each in result] == [EgressRejectionReason.OWN_ADDRESS] * 4
    assert [check_address(policy, ip, port) for ip, port in (("127.0.0.1", 9099), ("10.0.0.1", 8080))] == [None, None]
    strict = EgressPolicy(own_loopback_ports=frozenset({8080}))
    assert _reason(check_address(strict, "127.0.0.1", 8080)) is EgressRejectionReason.LOOPBACK


def test_allow_private_permits_own_address() -> None:
    own = frozenset({ip_address("127.0.0.1")})
    policy = EgressPolicy(allow_private=True, own_addresses=own, own_loopback_ports=frozenset({8080}))
    assert check_address(policy, "127.0.0.1", 8080) is None


def test_one_blocked_address_rejects_hostname() -> None:
    public, private = "8.8.8.8", "10.0.0.5"
    assert check_addresses(PRODUCTION, NAMED, [public, "2001:4860:4860::8888"]) is None
    for addresses in itertools.permutations([public, private, "1.1.1.1"]):
        assert _reason(check_addresses(PRODUCTION, NAMED, addresses)) is EgressRejectionReason.PRIVATE


def test_hostname_without_addresses_is_rejected() -> None:
    assert _reason(check_addresses(DEVELOPMENT, NAMED, [])) is EgressRejectionReason.NO_ADDRESS


@settings(max_examples=50)
@given(st.one_of(st.text(max_size=20), st.binary(max_size=20)))
def test_unparsable_address_is_rejected(form: str | bytes) -> None:
    result = check_address(ALLOW_ALL_CIDRS, form)
    try:
        ip_address(form)
    except ValueError:
        assert _reason(result) is EgressRejectionReason.UNREADABLE_ADDRESS


def test_rejection_names_range_but_not_internal_address() -> None:
    rejection = check_address(PRODUCTION, "10.20.30.40")
    assert rejection is not None
    assert "10.0.0.0/8" in rejection.detail
    assert "10.20.30.40" not in rejection.detail
