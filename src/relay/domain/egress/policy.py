"""Decide which URLs and IP addresses Relay may send to.

A URL is checked when an endpoint is saved and again before each send. An address is checked after each DNS lookup and
again when the socket is opened, which defeats DNS rebinding. Anything that cannot be parsed or classified is rejected.
No setting allows multicast, broadcast or the unspecified address.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace

from relay.domain.egress.addresses import (
    Address,
    Network,
    SpecialRange,
    classify,
    parse_ip_address,
    translated_by_nat64,
)
from relay.domain.egress.rejection import EgressRejection, EgressRejectionReason
from relay.domain.egress.url import ParsedUrl, parse_url

__all__ = [
    "Address",
    "EgressPolicy",
    "EgressRejection",
    "EgressRejectionReason",
    "Network",
    "ParsedUrl",
    "check_address",
    "check_addresses",
    "check_server",
    "check_url",
]

ALLOWED_IN_DEVELOPMENT = frozenset(
    {
        EgressRejectionReason.LOOPBACK,
        EgressRejectionReason.PRIVATE,
        EgressRejectionReason.SHARED,
        EgressRejectionReason.LINK_LOCAL,
    }
)
"""The address ranges that `allow_private` permits. Cloud metadata services stay blocked because they expose secrets."""

NEVER_ALLOWED = frozenset(
    {EgressRejectionReason.UNSPECIFIED, EgressRejectionReason.MULTICAST, EgressRejectionReason.BROADCAST}
)
"""The address ranges that no setting can allow, because they do not identify a single receiver."""

_OWN_ADDRESS = EgressRejection(
    EgressRejectionReason.OWN_ADDRESS, "the address belongs to Relay itself; use the address of another server"
)


@dataclass(frozen=True, slots=True)
class EgressPolicy:
    """The URLs and IP addresses to which Relay may send requests. The defaults are safe for production.

    IPv4-mapped IPv6 addresses are checked as IPv4, so write them as IPv4 in `allow_cidrs` and `own_addresses`.
    """

    # For development only. Allows loopback, private, carrier-grade NAT and link-local addresses, and Relay's own.
    allow_private: bool = False
    require_https: bool = True
    # None allows any port.
    allowed_ports: frozenset[int] | None = frozenset({443})
    # Non-public ranges to allow. A cloud metadata service is allowed only if it is listed as a single address.
    allow_cidrs: tuple[Network, ...] = ()
    # Relay's own addresses, which are rejected even if `allow_cidrs` includes them.
    own_addresses: frozenset[Address] = frozenset()
    # Relay's own ports, which stay blocked on loopback even if `allow_cidrs` includes loopback.
    own_loopback_ports: frozenset[int] = frozenset()
    # For URLs that customers chose in the portal: `allow_cidrs` does not apply, and messages name no settings.
    public_only: bool = False


def check_url(policy: EgressPolicy, url: str) -> ParsedUrl | EgressRejection:
    """Check a URL's syntax, scheme, port and any IP literal, without resolving its hostname. Never raises.

    Callers must store and request the normalized `url` of the result, not the original text. `localhost` and its
    subdomains are treated as loopback without a DNS lookup (RFC 6761, 6.3).
    """
    target = parse_url(url)
    if isinstance(target, EgressRejection):
        return target
    return _check_scheme_and_port(policy, target) or _check_host(policy, target) or target


def check_server(
    policy: EgressPolicy, server: str, *, tls: bool, standard_ports: Collection[int]
) -> ParsedUrl | EgressRejection:
    """Check a broker's `HOST:PORT` like a URL. Its protocol's `standard_ports` are always allowed."""
    if policy.require_https and not tls:
        detail = "the connection must use TLS; set RELAY_REQUIRE_HTTPS=false to allow unencrypted connections"
        return EgressRejection(EgressRejectionReason.SCHEME, detail)
    target = parse_url(f"https://{server}/")
    if isinstance(target, EgressRejection) or target.path != "/":
        return EgressRejection(EgressRejectionReason.HOST, "the server must be a valid hostname or address, and a port")
    if policy.allowed_ports is not None:
        policy = replace(policy, allowed_ports=policy.allowed_ports.union(standard_ports))
    return check_url(policy, target.url)


def check_address(policy: EgressPolicy, ip: str | bytes, port: int | None = None) -> EgressRejection | None:
    """Check an IP address (text or packed bytes) against the policy. Return the rejection, or None if it is allowed.

    Pass `port` when you check just before connecting. Without it, a connection to one of Relay's own ports on loopback
    is not detected.
    """
    address = parse_ip_address(ip)
    if address is None:
        return EgressRejection(
            EgressRejectionReason.UNREADABLE_ADDRESS,
            "the hostname resolves to an invalid address; check its DNS records",
        )
    return _check_parsed_address(policy, address, port)


def check_addresses(policy: EgressPolicy, addresses: Iterable[str | bytes]) -> EgressRejection | None:
    """Check every address that a hostname resolved to, and return the first rejection.

    One blocked address rejects the whole list. An empty list is also rejected.
    """
    rejection: EgressRejection | None = EgressRejection(
        EgressRejectionReason.NO_ADDRESS, "the hostname has no address; add an A or AAAA record"
    )
    for ip in addresses:
        rejection = check_address(policy, ip)
        if rejection is not None:
            return rejection
    return rejection


def _check_scheme_and_port(policy: EgressPolicy, target: ParsedUrl) -> EgressRejection | None:
    if policy.require_https and target.scheme != "https":
        hint = "" if policy.public_only else "; set RELAY_REQUIRE_HTTPS=false to allow http://"
        return EgressRejection(EgressRejectionReason.SCHEME, f"the URL must start with https://{hint}")
    if policy.allowed_ports is not None and target.port not in policy.allowed_ports:
        allowed = ", ".join(map(str, sorted(policy.allowed_ports))) or "none"
        hint = "use one of these" if policy.public_only else "RELAY_ALLOWED_PORTS allows"
        detail = f"port {target.port} is not allowed; {hint}: {allowed}"
        return EgressRejection(EgressRejectionReason.PORT, detail)
    return None


def _check_host(policy: EgressPolicy, target: ParsedUrl) -> EgressRejection | None:
    if target.address is not None:
        return _check_parsed_address(policy, target.address, target.port)
    if target.host == "localhost" or target.host.endswith(".localhost"):
        return check_address(policy, "127.0.0.1", target.port)
    return None


def _check_parsed_address(policy: EgressPolicy, address: Address, port: int | None) -> EgressRejection | None:
    special = classify(address)
    if special is not None and special.reason in NEVER_ALLOWED:
        return _reject(special)
    if address in policy.own_addresses and not policy.allow_private:
        return _OWN_ADDRESS
    if special is None or (policy.allow_private and special.reason in ALLOWED_IN_DEVELOPMENT):
        return None
    if policy.public_only:
        return EgressRejection(special.reason, "the address is not public; use a URL that the internet can reach")
    if not any(_allows(network, special, address) for network in policy.allow_cidrs):
        return _reject(special)
    if special.reason is EgressRejectionReason.LOOPBACK and port in policy.own_loopback_ports:
        return _OWN_ADDRESS
    # Allowing the NAT64 prefix must not allow the private IPv4 addresses behind it.
    translated = translated_by_nat64(address)
    return None if translated is None else _check_parsed_address(policy, translated, port)


def _allows(network: Network, special: SpecialRange, address: Address) -> bool:
    """Return whether an allowed network covers the address. Only a /32 or /128 can allow a cloud metadata address."""
    return address in network and (special.reason is not EgressRejectionReason.METADATA or network.num_addresses == 1)


def _reject(special: SpecialRange) -> EgressRejection:
    # Report the range and not the address, so that tenants cannot probe internal DNS.
    detail = f"the address is in {special.network} ({special.name}); use a public address"
    if special.reason not in NEVER_ALLOWED:
        detail += ", or ask the operator to allow it with RELAY_EGRESS_ALLOW_CIDRS"
    if special.reason is EgressRejectionReason.METADATA:
        detail += ", which must list this exact address as a /32 or /128"
    if special.reason in ALLOWED_IN_DEVELOPMENT:
        detail += ", or set RELAY_ALLOW_PRIVATE_ENDPOINTS=true on a development machine"
    return EgressRejection(special.reason, detail)
